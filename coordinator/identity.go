package coordinator

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// identityFile records which node a directory belongs to, in Kafka's format. It is written once, at the first start
// in a persistent directory; an in-memory disk needs none.
const identityFile = "meta.properties"

// checkDirectoryOwner returns an error if the directory belongs to another cluster or another node. known
// reports whether the directory has already been used by this node.
func checkDirectoryOwner(disk vfs.FS, cluster string, id int32) (known bool, err error) {
	found, err := vfs.ReadFile(disk, identityFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case string(found) != identityText(cluster, id):
		return false, fmt.Errorf("%w: the directory belongs to another node, by its %s (%s); use another directory",
			metadata.ErrInconsistentClusterID, identityFile, strings.Join(strings.Fields(string(found)), " "))
	}
	return true, nil
}

func identityText(cluster string, id int32) string {
	return fmt.Sprintf("#\ncluster.id=%s\nnode.id=%d\nversion=1\n", cluster, id)
}

// claimDirectory marks the directory as this node's.
func claimDirectory(disk vfs.FS, cluster string, id int32) error {
	return vfs.WriteFileSynced(disk, identityFile, []byte(identityText(cluster, id)))
}

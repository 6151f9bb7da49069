package datadir

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/brokersim/brokersim"
)

// If a node fails while the cluster starts, New returns immediately with that node's error.
func TestANodeGivesUpWhileTheClusterStarts(t *testing.T) {
	for node, c := range map[string]struct {
		file string // a file of zeros is written here, where a directory or database belongs
		why  error
	}{
		"broker 3":      {"broker-3/orders-0", syscall.ENOTDIR},
		"coordinator 2": {"coordinator-2/raft.db", bolterrors.ErrInvalid},
	} {
		t.Run(node, func(t *testing.T) {
			dir := newDataDir(t)
			require.NoError(t, os.WriteFile(filepath.Join(dir, c.file), make([]byte, 1<<16), 0o644))
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			_, err := brokersim.New(ctx, brokersim.DataDir(dir), brokersim.Topic("orders", 1, 3))
			require.ErrorContains(t, err, node+" stopped after an error: ")
			require.ErrorIs(t, err, c.why)
			require.NotContains(t, err.Error(), "\n")
		})
	}
}

package groups

import (
	"archive/zip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// thisBoot makes a sample's brokers believe that the machine has not been restarted since: otherwise they
// may have lost records.
func thisBoot(t *testing.T, dir string) {
	session := vfs.NewDirectory(dir, dir, nil).Session()
	if session == "" {
		t.Skip("this machine does not tell of its restarts")
	}
	files, err := filepath.Glob(filepath.Join(dir, "broker-*", "broker-epoch"))
	require.NoError(t, err)
	require.Len(t, files, 3)
	for _, file := range files {
		b, err := os.ReadFile(file)
		require.NoError(t, err)
		epoch, _, ok := strings.Cut(string(b), "disk.session=")
		require.True(t, ok)
		require.NoError(t, os.WriteFile(file, []byte(epoch+"disk.session="+session+"\n"), 0o600))
	}
}

// A data directory of an older version, in which __consumer_offsets has min.insync.replicas=2 of its
// own although the brokers have 1. Its last leader was elected from the ELR, which would have been
// empty with 1: so the old entries must still be decided by the old value. The first client of a
// group ends it, even if only one broker is left by then.
func TestTheOffsetsTopicOfAnOlderVersion(t *testing.T) {
	dir := t.TempDir()
	sample, err := zip.OpenReader("testdata/offsets-topic-min-isr-2.zip")
	require.NoError(t, err)
	defer sample.Close()
	require.NoError(t, os.CopyFS(dir, sample))
	thisBoot(t, dir)

	open := func(f func(t *testing.T, c *brokertest.C, billing *hand)) {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.DataDir(dir), brokersim.Coordinators(1))
			c.Must(brokersim.FullISR())
			require.Empty(t, clustertest.UncleanElections(t, c))
			f(t, c, (&groupStory{t: t, c: c}).hand())
		})
	}
	open(func(t *testing.T, c *brokertest.C, billing *hand) {
		require.Equal(t, 2, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		last := c.Leader(metadata.OffsetsTopic, 0)
		for _, b := range c.Brokers() {
			if b != last {
				require.NoError(t, b.Kill())
				c.Must(brokersim.NotInISR(metadata.OffsetsTopic, 0, b.ID()))
			}
		}
		require.NotEmpty(t, c.Partition(metadata.OffsetsTopic, 0).ELR)
		c.Must(clustertest.EverybodyKnows) // else the commit is appended, and counts in the end
		require.Error(t, billing.commit(last, -1, 6))
		require.NoError(t, patiently(func() error { // the client has yet to find out which broker is left
			return kadm.NewClient(billing.cl).FindGroupCoordinators(t.Context(), "billing").Error()
		}))
		require.Equal(t, 1, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		require.EqualValues(t, 5, billing.shows(last))
		require.NoError(t, patiently(func() error { return billing.commit(last, -1, 7) }))
	})
	open(func(t *testing.T, c *brokertest.C, billing *hand) {
		require.Equal(t, 1, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		require.EqualValues(t, 7, billing.shows(c.Leader(metadata.OffsetsTopic, 0)))
	})
}

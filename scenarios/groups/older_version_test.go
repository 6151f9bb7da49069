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
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// markSameBoot makes the brokers in a sample directory believe that the machine has not rebooted since they stopped.
// Otherwise they would assume that they may have lost records.
func markSameBoot(t *testing.T, dir string) {
	session := vfs.NewDirectory(dir, dir, nil).Session()
	if session == "" {
		t.Skip("this machine has no boot id")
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

// In this data directory of an older version, __consumer_offsets has the topic config min.insync.replicas=2, although
// the brokers have 1. Its last leader was elected from the ELR, which would have been empty with 1, so the old metadata
// entries must be replayed with the old value. The first FindCoordinator request removes the topic config, even if only
// one broker is left by then.
func TestTheOffsetsTopicOfAnOlderVersion(t *testing.T) {
	dir := t.TempDir()
	sample, err := zip.OpenReader("testdata/offsets-topic-min-isr-2.zip")
	require.NoError(t, err)
	defer sample.Close()
	require.NoError(t, os.CopyFS(dir, sample))
	markSameBoot(t, dir)

	open := func(f func(t *testing.T, c *brokertest.C, billing *rawClient)) {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.DataDir(dir), brokersim.Coordinators(1))
			c.Must(brokersim.FullISR())
			require.Empty(t, clustertest.UncleanElections(t, c))
			f(t, c, (&groupScenario{t: t, c: c}).rawClient())
		})
	}
	open(func(t *testing.T, c *brokertest.C, billing *rawClient) {
		require.Equal(t, 2, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		last := c.Leader(metadata.OffsetsTopic, 0)
		for _, b := range c.Brokers() {
			if b != last {
				require.NoError(t, b.Kill())
				c.Must(brokersim.NotInISR(metadata.OffsetsTopic, 0, b.ID()))
			}
		}
		require.NotEmpty(t, c.Partition(metadata.OffsetsTopic, 0).ELR)
		c.Must(clustertest.MetadataPropagated) // otherwise the commit is appended, and takes effect later
		require.Error(t, billing.commit(last, -1, 6))
		require.NoError(t, retry(func() error { // the client has yet to find out which broker is left
			return kadm.NewClient(billing.cl).FindGroupCoordinators(t.Context(), "billing").Error()
		}))
		require.Equal(t, 1, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		require.EqualValues(t, 5, billing.awaitCommitted(last))
		require.NoError(t, retry(func() error { return billing.commit(last, -1, 7) }))
	})
	open(func(t *testing.T, c *brokertest.C, billing *rawClient) {
		require.Equal(t, 1, c.Partition(metadata.OffsetsTopic, 0).MinISR)
		require.EqualValues(t, 7, billing.awaitCommitted(c.Leader(metadata.OffsetsTopic, 0)))
	})
}

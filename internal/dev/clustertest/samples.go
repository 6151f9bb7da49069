package clustertest

import (
	"archive/zip"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// Unpack returns a copy of the data directory in a file of scenarios/datadir/testdata. It is for the tests in scenarios.
func Unpack(t *testing.T, name string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	sample, err := zip.OpenReader("../datadir/testdata/" + name)
	require.NoError(t, err)
	defer sample.Close()
	require.NoError(t, os.CopyFS(dir, sample))
	return dir
}

var savedBootID = regexp.MustCompile(`(?m)^disk\.session=.+$`)

// SetRebooted makes the brokers of a data directory believe that the machine has rebooted since they ran, or that it
// has not. After a reboot, a broker that was killed may have lost unsynced data.
func SetRebooted(t *testing.T, dir string, rebooted bool) {
	t.Helper()
	disk, err := vfs.NewOS(dir)
	require.NoError(t, err)
	bootID := disk.Session()
	if rebooted {
		bootID = "another boot"
	}
	files, err := filepath.Glob(filepath.Join(dir, "broker-*", "broker-epoch"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Regexp(t, savedBootID, string(text))
		require.NoError(t, os.WriteFile(file, savedBootID.ReplaceAllLiteral(text, []byte("disk.session="+bootID)), 0o644))
	}
}

// A Sample is a copy of a data directory that a release wrote in format 6.
type Sample struct {
	dir     string
	written time.Time
}

// sampleWritten has the minute in which the samples of each release were finished.
var sampleWritten = map[string]time.Time{
	"963629c": time.Date(2026, time.December, 27, 13, 32, 0, 0, time.UTC),
	"0bbd198": time.Date(2026, time.December, 29, 4, 48, 0, 0, time.UTC),
}

// OnSamples runs f for the directory of a cluster that was closed, for that of a process that was killed, and for the
// latter after a reboot.
func OnSamples(t *testing.T, release string, f func(*testing.T, Sample)) {
	require.Contains(t, sampleWritten, release)
	for _, c := range []struct {
		name, file string
		rebooted   bool
	}{
		{"closed", release + "-clean.zip", true},
		{"killed", release + "-killed.zip", false},
		{"killed and rebooted", release + "-killed.zip", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := Unpack(t, c.file)
			SetRebooted(t, dir, c.rebooted)
			f(t, Sample{dir, sampleWritten[release]})
		})
	}
}

// Open runs f on the sample's cluster in virtual time, which begins the given time after the sample was written. So
// today's date neither expires its records nor makes its delayed messages due. The super user is root, with the
// password root-secret.
func (s Sample) Open(t *testing.T, after time.Duration, f func(*testing.T, *brokertest.C), more ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		time.Sleep(time.Until(s.written.Add(after)))
		f(t, brokertest.Start(t, append([]brokersim.Option{
			brokersim.DataDir(s.dir), brokersim.SASL(), brokersim.User("root", "root-secret"), brokersim.ACLs(),
			brokersim.BrokerConfig("super.users=User:root", "offsets.topic.num.partitions=3",
				"share.coordinator.state.topic.num.partitions=3", "transaction.state.log.num.partitions=1"),
		}, more...)...))
	})
}

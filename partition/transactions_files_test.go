package partition_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
)

// Recovering Kafka's batches yields the open transactions that Kafka reported, and .txnindex files identical to Kafka's.
func TestKafkasTransactionsAreKnown(t *testing.T) {
	files, open := 0, 0
	forEachKafkaLog(t, func(t *testing.T, disk vfs.FS, k kafkaLog) {
		if !strings.HasSuffix(k.dir, "transactions-0") {
			return
		}
		want := abortedFiles(t, disk)
		for name := range want {
			require.NoError(t, disk.Remove(name))
		}
		l := k.open(t, disk)
		var got []kafkaProducer
		for _, p := range l.Producers() {
			got = append(got, kafkaProducer{p.Producer.ID, p.Producer.Epoch, p.LastSequence, p.LastTimestamp, p.FirstOffset})
		}
		require.ElementsMatch(t, k.Producers, got)
		require.NoError(t, l.Sync())
		require.Equal(t, want, abortedFiles(t, disk))
		files, open = files+len(want), open+len(l.OpenTransactions())
	})
	require.Positive(t, files)
	require.Positive(t, open)
}

func TestASnapshotHasTheTransactions(t *testing.T) {
	disk := vfs.NewMem(0)
	l := logFromScript(t, disk, "1:a=1 2:b=1 2:commit | 1:abort 2:c=1")
	require.NoError(t, txnProducer{Log: l}.abort(4, 9))
	require.NoError(t, l.Checkpoint(now))
	want := l.Producers()
	require.NoError(t, l.Close())
	require.Len(t, abortedFiles(t, disk), 1, "only a segment with an abort has the file")

	l = open(t, &failingDisk{FS: disk, err: partition.ErrClosed}, partition.Config{}) // nothing may be written
	require.Equal(t, l.LogEndOffset(), l.RecoveryPoint())
	require.Equal(t, want, l.Producers())
	require.Equal(t, "b=1", consumed(t, l))
}

// A version without transactions may have opened a log that Kafka wrote, and left a snapshot without marker state.
func TestSnapshot_IgnoredIfItLacksAnAbort(t *testing.T) {
	disk := vfs.NewMem(0)
	l := logFromScript(t, disk, "1:a=1 1:abort b=1")
	require.NoError(t, l.Checkpoint(now))
	edit(t, disk, dir+"/00000000000000000003.snapshot", func(b []byte) []byte { return partition.SnapshotWithoutMarkers(b, 3) })
	l, _ = reopen(t, l, disk, partition.Config{})
	require.Equal(t, "b=1", consumed(t, l))
}

// FuzzAbortedIndex replaces a .txnindex file with arbitrary bytes, or removes it. The file is one that a snapshot
// covers, one that should not exist, or that of the active segment. Open must repair it.
func FuzzAbortedIndex(f *testing.F) {
	whole := vfs.NewMem(0)
	require.NoError(f, logFromScript(f, whole, "1:a=1 2:b=1 | 1:abort 1:c=1 1:abort | 1:d=1 2:abort 1:commit").Close())
	want := abortedFiles(f, whole)
	names := []string{dir + "/00000000000000000000.txnindex", dir + "/00000000000000000002.txnindex", dir + "/00000000000000000005.txnindex"}
	two := want[names[1]]
	for which := range uint8(len(names)) {
		for _, b := range [][]byte{nil, two, two[:34], two[:40], two[34:], make([]byte, 68), want[names[2]]} {
			f.Add(which, b)
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, b []byte) {
		name := names[int(which)%len(names)]
		disk := cloneDir(t, whole, func(other string) bool { return !strings.HasSuffix(name, other) })
		if len(b) > 0 {
			require.NoError(t, vfs.WriteFileSynced(disk, name, b))
		}
		l, found := reopenClosed(t, disk, partition.Config{})
		require.Equal(t, partition.Recovery{LogEndOffset: 8}, found)
		require.Equal(t, "d=1", consumed(t, l))
		require.NoError(t, l.Close())
		require.Equal(t, string(want[name]), string(abortedFiles(t, disk)[name]))
	})
}

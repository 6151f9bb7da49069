package partition_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
)

func (m *compactionModel) read(t *rapid.T) []decodedRecord { return readAll(t, m.log) }

// readAll reads a log with many small reads, as a consumer does.
func readAll(t require.TestingT, l *partition.Log) (all []decodedRecord) {
	from := l.LogStartOffset()
	for from < l.LogEndOffset() {
		b, err := l.Read(nil, from, math.MaxInt64, 300, true)
		require.NoError(t, err)
		require.NotEmpty(t, b, "nothing at %d of %d", from, l.LogEndOffset())
		for batch := range record.Batches(b) {
			require.Greater(t, batch.NextOffset(), from)
			from = batch.NextOffset()
			all = append(all, recordsOf(t, batch)...)
		}
	}
	return all
}

func (m *compactionModel) check(t *rapid.T) {
	require.Equal(t, [2]int64{0, m.end()}, [2]int64{m.log.LogStartOffset(), m.log.LogEndOffset()})
	m.checkEpochs(t, m.log)
	m.checkRecords(t, m.log, m.compactedEnd)
	m.checkTimes(t)
}

func (m *compactionModel) checkEpochs(t *rapid.T, l *partition.Log) {
	var want []partition.EpochStart
	for _, s := range m.batches {
		if n := len(want); n == 0 || want[n-1].Epoch < s.LeaderEpoch {
			want = append(want, partition.EpochStart{Epoch: s.LeaderEpoch, Offset: s.BaseOffset})
		}
	}
	require.Equal(t, fmt.Sprint(want), fmt.Sprint(l.Epochs()))
}

// checkRecords compares what a log holds with what was appended to it. Nothing at or above compactedEnd
// has been compacted.
func (m *compactionModel) checkRecords(t *rapid.T, l *partition.Log, compactedEnd int64) {
	there := map[int64]decodedRecord{}
	held := map[string]int64{} // the last offset with each key that is still there
	next := int64(0)
	for _, r := range readAll(t, l) {
		require.GreaterOrEqual(t, r.offset, next, "offsets only grow")
		next = r.offset + 1
		there[r.offset], held[string(r.Key)] = r, r.offset
	}
	last := map[string]int64{}
	gone := map[string]bool{} // whether the last record with a key is a tombstone
	for _, s := range m.batches {
		for i, r := range s.Records {
			offset := s.BaseOffset + int64(i)
			got, ok := there[offset]
			if ok {
				require.Equal(t, fmt.Sprintf("%s %q %d", r.Key, r.Value, r.Timestamp), fmt.Sprintf("%s %q %d", got.Key, got.Value, got.ms))
				require.Equal(t, r.Value == nil, got.Value == nil)
				delete(there, offset)
			}
			require.True(t, ok || offset < compactedEnd, "record %d was never compacted", offset)
			last[string(r.Key)], gone[string(r.Key)] = offset, r.Value == nil
		}
	}
	require.Empty(t, there, "records that were never appended")
	for key, offset := range last {
		found, ok := held[key]
		if gone[key] && (!ok || found != offset) {
			since, seen := m.tombstoneSeen[offset]
			require.False(t, ok, "%s was deleted at %d, and %d is there again", key, offset, found)
			require.True(t, seen && m.now.Sub(since) >= m.retain, "the tombstone of %s at %d went too soon", key, offset)
			continue
		}
		require.True(t, ok && found == offset, "the last record of %s is at %d", key, offset)
	}
}

// checkTimes looks records up by their timestamps.
func (m *compactionModel) checkTimes(t *rapid.T) {
	all := m.read(t)
	newest := partition.NoTimedOffset
	for _, r := range all {
		if r.ms > newest.Timestamp {
			newest.Offset, newest.Timestamp = r.offset, r.ms
		}
	}
	found, err := m.log.OffsetOfMaxTime(math.MaxInt64)
	require.NoError(t, err)
	require.Equal(t, [2]int64{newest.Offset, newest.Timestamp}, [2]int64{found.Offset, found.Timestamp})
	if len(all) == 0 {
		return
	}
	ms := all[rand.New(rand.NewPCG(uint64(len(all)), 0)).IntN(len(all))].ms
	for _, r := range all {
		if r.ms >= ms {
			found, err := m.log.OffsetForTime(ms)
			require.NoError(t, err)
			require.Equal(t, r.offset, found.Offset)
			return
		}
	}
}

// copy lets a new follower fetch everything and then compact its own log.
func (m *compactionModel) copy(t *rapid.T) {
	disk := vfs.NewMem(1)
	f, _, err := partition.Open(disk, dir, m.cfg)
	require.NoError(t, err)
	defer func() { _ = f.Close() }()
	for f.LogEndOffset() < m.log.LogEndOffset() {
		b, err := m.log.Read(nil, f.LogEndOffset(), math.MaxInt64, 300, true)
		require.NoError(t, err)
		require.NotEmpty(t, b)
		info, err := f.AppendAsFollower(bytes.Clone(b), m.epoch)
		require.NoError(t, err)
		require.NotZero(t, info.Bytes)
	}
	require.Equal(t, m.log.LogEndOffset(), f.LogEndOffset())
	m.checkEpochs(t, f)
	m.checkRecords(t, f, m.compactedEnd)
	done, err := partition.NewCleaner(1<<20).Compact(f, m.now, partition.Compaction{Committed: m.hw, DeleteRetention: m.retain})
	require.NoError(t, err)
	m.checkRecords(t, f, max(m.compactedEnd, done.To))
}

// A failingDisk performs `left` more modifying operations, and then fails all further ones with err.
type failingDisk struct {
	vfs.FS
	left int
	err  error
	only string // the operations that count; empty: all
}

func (d *failingDisk) countOperation(op string) error {
	if d.only != "" && !strings.Contains(d.only, op) {
		return nil
	}
	if d.left--; d.left < 0 {
		return d.err
	}
	return nil
}

func (d *failingDisk) Create(name string) (vfs.File, error) {
	if err := d.countOperation("Create"); err != nil {
		return nil, err
	}
	f, err := d.FS.Create(name)
	if err != nil {
		return nil, err
	}
	return failingFile{f, d}, nil
}

func (d *failingDisk) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return failingFile{f, d}, err
}

func (d *failingDisk) Remove(name string) error {
	if err := d.countOperation("Remove"); err != nil {
		return err
	}
	return d.FS.Remove(name)
}

func (d *failingDisk) Rename(from, to string) error {
	if err := d.countOperation("Rename"); err != nil {
		return err
	}
	return d.FS.Rename(from, to)
}

func (d *failingDisk) SyncDir(name string) error {
	if err := d.countOperation("SyncDir"); err != nil {
		return err
	}
	return d.FS.SyncDir(name)
}

type failingFile struct {
	vfs.File
	disk *failingDisk
}

func (f failingFile) WriteAt(p []byte, at int64) (int, error) {
	if err := f.disk.countOperation("Write"); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, at)
}

func (f failingFile) Sync() error {
	if err := f.disk.countOperation("Sync"); err != nil {
		return err
	}
	return f.File.Sync()
}

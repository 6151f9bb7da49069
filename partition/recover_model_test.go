package partition_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// TestRecovery_FromSnapshotMatchesFullRead applies random operations and crashes to a log. It compares
// what each Open finds with what Open finds in the same files without the snapshots, where it has
// to read everything.
func TestRecovery_FromSnapshotMatchesFullRead(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newRecoveryModel(t)
		defer func() { _ = h.log.Close() }()
		t.Repeat(map[string]func(*rapid.T){
			"append":     h.append,
			"append ":    h.append,
			"append  ":   h.append,
			"follow":     h.follow,
			"lead":       func(t *rapid.T) { h.epoch++; require.NoError(t, h.log.StartEpoch(h.epoch)) },
			"truncate":   h.truncate,
			"reset":      h.reset,
			"retain":     h.retain,
			"start":      h.start,
			"checkpoint": func(t *rapid.T) { require.NoError(t, h.log.Checkpoint(now)) },
			"crash":      h.crash,
			"powerLoss":  h.powerLoss,
		})
	})
}

// A recoveryModel is a log and the state needed to append valid batches to it.
type recoveryModel struct {
	disk  *vfs.Mem
	cfg   partition.Config
	log   *partition.Log
	epoch int32
	seq   [4]int32 // the next sequence number of each producer, so that its batches are accepted
	ms    int64
}

func newRecoveryModel(t *rapid.T) *recoveryModel {
	h := &recoveryModel{
		disk: vfs.NewMem(rapid.Uint64Range(0, 1000).Draw(t, "seed")),
		cfg: partition.Config{
			SegmentBytes:       rapid.IntRange(300, 1500).Draw(t, "segment"),
			IndexIntervalBytes: rapid.IntRange(1, 400).Draw(t, "interval"),
		},
	}
	h.open(t)
	return h
}

func (m *recoveryModel) open(t *rapid.T) partition.Recovery {
	l, found, err := partition.Open(m.disk, dir, m.cfg)
	require.NoError(t, err)
	m.log = l
	return found
}

// spec generates a random batch. The timestamps go up and down along the log.
func (m *recoveryModel) spec(t *rapid.T, offset int64) batchtest.Spec {
	s := batchtest.Spec{BaseOffset: offset, LeaderEpoch: m.epoch}
	for range rapid.IntRange(1, 3).Draw(t, "records") {
		m.ms += rapid.Int64Range(-3, 5).Draw(t, "ms")
		s.Records = append(s.Records, batchtest.Record{
			Value:     []byte(strings.Repeat("v", rapid.IntRange(0, 60).Draw(t, "size"))),
			Timestamp: batchtest.Timestamp + m.ms,
		})
	}
	if id := rapid.IntRange(-1, len(m.seq)-1).Draw(t, "producer"); id >= 0 {
		s.Producer = &batchtest.Producer{ID: int64(id), Sequence: m.seq[id]}
		m.seq[id] += int32(len(s.Records))
	}
	return s
}

func (m *recoveryModel) append(t *rapid.T) {
	m.epoch += rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "newer")
	s := m.spec(t, m.log.LogEndOffset())
	if _, err := m.log.AppendAsLeader(s.Bytes(), m.epoch, now); err != nil { // a truncation has removed the batch before it
		s.Producer = nil
		_, err := m.log.AppendAsLeader(s.Bytes(), m.epoch, now)
		require.NoError(t, err)
	}
}

func (m *recoveryModel) follow(t *rapid.T) {
	var all []byte
	end := m.log.LogEndOffset()
	for range rapid.IntRange(1, 8).Draw(t, "batches") {
		b := record.Batch(m.spec(t, end).Bytes())
		end = b.NextOffset()
		all = append(all, b...)
	}
	_, err := m.log.AppendAsFollower(all, m.epoch)
	require.NoError(t, err)
}

func (m *recoveryModel) truncate(t *rapid.T) {
	from, to := m.log.LogStartOffset(), m.log.LogEndOffset()
	_, err := m.log.Truncate(rapid.Int64Range(max(from, to-30), to).Draw(t, "to"))
	require.NoError(t, err)
}

func (m *recoveryModel) reset(t *rapid.T) {
	require.NoError(t, m.log.Reset(rapid.Int64Range(0, m.log.LogEndOffset()+5).Draw(t, "to")))
}

func (m *recoveryModel) retain(t *rapid.T) {
	keep := rapid.Int64Range(0, m.log.Size()).Draw(t, "bytes")
	_, err := m.log.Retain(now, m.log.LogEndOffset(), partition.Retention{Delete: true, Time: -1, Bytes: keep})
	require.NoError(t, err)
}

func (m *recoveryModel) start(t *rapid.T) {
	require.NoError(t, m.log.SetLogStart(rapid.Int64Range(0, m.log.LogEndOffset()).Draw(t, "start")))
}

// crash ends the process. Nothing at all is lost, not even what is known of producers whose
// records are gone.
func (m *recoveryModel) crash(t *rapid.T) {
	end, before := m.log.LogEndOffset(), partition.ProducerStates(m.log)
	require.NoError(t, m.log.Close())
	m.compare(t)
	require.Equal(t, end, m.log.LogEndOffset())
	require.Equal(t, before, partition.ProducerStates(m.log))
}

func (m *recoveryModel) powerLoss(t *rapid.T) {
	point := m.log.RecoveryPoint()
	m.disk.PowerLoss()
	_ = m.log.Close()
	require.NoError(t, m.disk.MkdirAll(dir)) // the directory of an unused log may be gone
	m.compare(t)
	require.GreaterOrEqual(t, m.log.LogEndOffset(), point)
}

func (m *recoveryModel) compare(t *rapid.T) {
	copied := cloneDir(t, m.disk, func(name string) bool { return !strings.HasSuffix(name, ".snapshot") })
	full, found, err := partition.Open(copied, dir, m.cfg)
	require.NoError(t, err)
	defer full.Close()
	require.Equal(t, found, m.open(t))
	requireSameResults(t, full, m.log)
	whole := full.LogStartOffset() == 0
	quick := partition.ProducerStates(m.log)
	for id, state := range partition.ProducerStates(full) {
		if whole {
			require.Equal(t, state, quick[id], "producer %d", id)
		} else {
			_, batches, _ := strings.Cut(state, "{")
			require.True(t, strings.HasSuffix(quick[id], batches), "producer %d: %s and not %s", id, quick[id], state)
		}
	}
}

// cloneDir copies the wanted files of the log to another disk.
func cloneDir(t require.TestingT, disk vfs.FS, want func(name string) bool) *vfs.Mem {
	copied := vfs.NewMem(0)
	require.NoError(t, copied.MkdirAll(dir))
	names, err := disk.List(dir)
	require.NoError(t, err)
	for _, name := range names {
		if !want(name) {
			continue
		}
		b, err := vfs.ReadFile(disk, dir+"/"+name)
		require.NoError(t, err)
		require.NoError(t, vfs.WriteFileSynced(copied, dir+"/"+name, b))
	}
	return copied
}

// requireSameResults compares the query results of two logs, and fails at the first difference.
func requireSameResults(t require.TestingT, want, got *partition.Log) {
	a, b := queryResults(t, want), queryResults(t, got)
	for i := range min(len(a), len(b)) {
		require.Equal(t, a[i], b[i])
	}
	require.Equal(t, len(a), len(b))
}

// queryResults returns the results of all queries on a log, except those about producers.
func queryResults(t require.TestingT, l *partition.Log) (all []string) {
	start, end := l.LogStartOffset(), l.LogEndOffset()
	all = append(all, fmt.Sprint(start, end, l.Size(), l.Epochs()))
	for offset := start; offset < end; offset++ {
		b, err := l.Read(nil, offset, end, 1, true)
		require.NoError(t, err)
		all = append(all, fmt.Sprintf("%d %x", offset, b[:record.HeaderSize]))
	}
	return append(all, timeSearchResults(t, l)...)
}

// timeSearchResults returns the results of a range of searches by timestamp.
func timeSearchResults(t require.TestingT, l *partition.Log) (all []string) {
	for ms := int64(-20); ms < 60; ms++ {
		at, err := l.OffsetForTime(batchtest.Timestamp + ms)
		require.NoError(t, err)
		all = append(all, fmt.Sprint(ms, at))
	}
	for limit := l.LogStartOffset(); limit <= l.LogEndOffset(); limit++ {
		at, err := l.OffsetOfMaxTime(limit)
		require.NoError(t, err)
		all = append(all, fmt.Sprint("below ", limit, at))
	}
	return all
}

// A producer that has expired is not brought back by a restart, though its
// records are still there and the clock may be wrong.
func TestProducersExpireAcrossRestarts(t *testing.T) {
	disk := vfs.NewMem(0)
	cfg := partition.Config{ProducerIDExpiration: time.Hour}
	l := open(t, disk, cfg)
	batch := func(id int64, seq int32, at time.Time) []byte {
		return batchtest.Spec{
			Producer: &batchtest.Producer{ID: id, Sequence: seq},
			Records:  []batchtest.Record{{Value: []byte("x"), Timestamp: at.UnixMilli()}},
		}.Bytes()
	}
	later := now.Add(61 * time.Minute)
	for _, b := range [][]byte{batch(1, 0, now), batch(2, 0, now), batch(2, 1, later)} {
		_, err := l.AppendAsLeader(b, 0, now)
		require.NoError(t, err)
	}
	require.NoError(t, l.Checkpoint(later))
	l, _ = reopen(t, l, disk, cfg)
	require.Equal(t, []int64{2}, producerIDs(l))
	info, err := l.AppendAsLeader(batch(2, 0, now), 0, now)
	require.NoError(t, err)
	require.True(t, info.Duplicate, "an older batch than the producer's last")

	// The next snapshot may still have a producer that expires before the restart.
	require.NoError(t, l.Checkpoint(now))
	l, _ = reopen(t, l, disk, cfg)
	require.Equal(t, []int64{2}, producerIDs(l))
	info, err = l.AppendAsLeader(batch(2, 7, later), 0, later.Add(2*time.Hour))
	require.NoError(t, err, "the producer has expired")
	require.False(t, info.Duplicate)
}

// producerIDs returns the ids of the producers that a log knows.
func producerIDs(l *partition.Log) (ids []int64) {
	for id := range partition.ProducerStates(l) {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

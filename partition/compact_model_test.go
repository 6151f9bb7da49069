package partition_test

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// TestCompactionAgainstModel appends to a log, compacts it and truncates it in random order, while time
// passes. Any disk operation of a compaction may hit a full disk, a process crash or a power loss. The log
// must contain only records that were appended, and must keep the last record of each key.
func TestCompactionAgainstModel(t *testing.T) {
	fewerChecks(t, compactionChecksDivisor)
	rapid.Check(t, func(t *rapid.T) {
		m := newCompactionModel(t)
		defer func() { _ = m.log.Close() }()
		t.Repeat(map[string]func(*rapid.T){
			"append":    m.append,
			"append ":   m.append,
			"commit":    m.commit,
			"wait":      m.wait,
			"compact":   m.compact,
			"prove":     m.checkpoint,
			"interrupt": m.interrupt,
			"truncate":  m.truncate,
			"crash":     m.crashWhileIdle,
			"powerLoss": m.powerLoss,
			"retry":     m.retry,
			"copy":      m.copy,
			"":          m.check,
		})
	})
}

// compactionChecksDivisor divides the number of random runs of the compaction model.
var compactionChecksDivisor = 1

// fewerChecks divides the number of checks that rapid makes in this test.
func fewerChecks(t *testing.T, by int) {
	checks := flag.Lookup("rapid.checks")
	all := checks.Value.String()
	n, err := strconv.Atoi(all)
	require.NoError(t, err)
	require.NoError(t, checks.Value.Set(strconv.Itoa(max(1, n/by))))
	t.Cleanup(func() { require.NoError(t, checks.Value.Set(all)) })
}

// A compactionModel holds every batch that was appended to a log and not truncated.
type compactionModel struct {
	disk    *vfs.Mem
	failing *failingDisk // the disk, which fails when its limit is used up
	cfg     partition.Config
	log     *partition.Log
	cleaner *partition.Cleaner
	now     time.Time
	retain  time.Duration

	batches      []batchtest.Spec
	hw           int64
	durable      int64
	clean        int64 // CompactionResult.To of the last compaction
	compactedEnd int64 // no compaction has read anything at or above this offset
	epoch        int32
	sequence     [3]int32
	last         [3]int // for each producer, the index of its last batch in batches; -1: none

	tombstoneSeen map[int64]time.Time // when a compaction first found each tombstone, by offset
}

func newCompactionModel(t *rapid.T) *compactionModel {
	m := &compactionModel{
		disk: vfs.NewMem(rapid.Uint64Range(0, 1000).Draw(t, "seed")),
		cfg: partition.Config{
			SegmentBytes:       rapid.IntRange(150, 900).Draw(t, "segment"),
			IndexIntervalBytes: rapid.IntRange(1, 300).Draw(t, "interval"),
			FlushMessages:      rapid.SampledFrom([]int64{0, 1}).Draw(t, "flush"),
			Compacted:          true,
		},
		cleaner: partition.NewCleaner(rapid.SampledFrom([]int64{1, 400, 1 << 20}).Draw(t, "map")),
		now:     now, retain: 10 * time.Second,
		last: [3]int{-1, -1, -1}, tombstoneSeen: map[int64]time.Time{},
	}
	m.disk.ImitateWindows(func(err error) { t.Error(err) })
	m.open(t)
	return m
}

func (m *compactionModel) open(t *rapid.T) partition.Recovery {
	m.failing = &failingDisk{FS: m.disk, left: math.MaxInt}
	l, found, err := partition.Open(m.failing, dir, m.cfg)
	require.NoError(t, err)
	m.log = l
	return found
}

func (m *compactionModel) end() int64 {
	if n := len(m.batches); n > 0 {
		return m.batches[n-1].BaseOffset + int64(len(m.batches[n-1].Records))
	}
	return 0
}

func (m *compactionModel) append(t *rapid.T) {
	m.epoch += rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "newer")
	s := batchtest.Spec{BaseOffset: m.end(), LeaderEpoch: m.epoch, Codec: rapid.SampledFrom([]codec.Type{codec.None, codec.None, codec.LZ4}).Draw(t, "codec")}
	for i := range rapid.IntRange(1, 4).Draw(t, "records") {
		r := batchtest.Record{Key: []byte{byte('a' + rapid.IntRange(0, 7).Draw(t, "key"))}, Timestamp: m.now.UnixMilli() + int64(i)}
		if rapid.IntRange(0, 3).Draw(t, "kind") > 0 {
			r.Value = fmt.Appendf(nil, "%d", s.BaseOffset+int64(i))
		}
		s.Records = append(s.Records, r)
	}
	p := rapid.IntRange(-1, 2).Draw(t, "producer")
	if p >= 0 {
		s.Producer = &batchtest.Producer{ID: int64(p), Sequence: m.sequence[p]}
		m.sequence[p] += int32(len(s.Records))
		m.last[p] = len(m.batches)
	}
	info, err := m.log.AppendAsLeader(s.Bytes(), m.epoch, m.now)
	require.NoError(t, err)
	require.Equal(t, s.BaseOffset, info.BaseOffset)
	require.False(t, info.Duplicate)
	m.batches = append(m.batches, s)
	if m.cfg.FlushMessages == 1 {
		require.NoError(t, m.log.Sync())
		m.durable = m.end()
	}
}

func (m *compactionModel) commit(t *rapid.T) {
	ahead := slices.IndexFunc(m.batches, func(s batchtest.Spec) bool { return s.BaseOffset >= m.hw })
	if ahead < 0 {
		m.hw = m.end()
		return
	}
	at := rapid.IntRange(ahead, len(m.batches)).Draw(t, "batch")
	m.hw = m.end()
	if at < len(m.batches) {
		m.hw = m.batches[at].BaseOffset
	}
}

func (m *compactionModel) wait(t *rapid.T) {
	m.now = m.now.Add(time.Duration(rapid.IntRange(1, 8000).Draw(t, "ms")) * time.Millisecond)
}

func (m *compactionModel) how() partition.Compaction {
	return partition.Compaction{FirstDirty: m.clean, Committed: m.hw, DeleteRetention: m.retain}
}

func (m *compactionModel) compact(t *rapid.T) {
	d := m.log.Dirtiness(m.now, m.how())
	done, err := m.cleaner.Compact(m.log, m.now, m.how())
	require.NoError(t, err)
	require.Equal(t, d.FirstDirty, done.From)
	require.LessOrEqual(t, done.To, max(d.End, done.From))
	require.True(t, done.To > done.From || d.Dirt == 0, "there is progress")
	m.compactedTo(done.To)
	if done.To == done.From {
		return
	}
	once := map[string]bool{}
	for _, r := range m.read(t) {
		if r.offset < done.To {
			require.False(t, once[string(r.Key)], "%s is there twice below %d", r.Key, done.To)
			once[string(r.Key)] = true
		}
	}
}

// compactedTo records how far the keys have been mapped.
func (m *compactionModel) compactedTo(to int64) {
	m.clean, m.compactedEnd = to, max(m.compactedEnd, to)
	m.noteTombstones(to)
}

// noteTombstones records when each tombstone below to was first compacted.
func (m *compactionModel) noteTombstones(to int64) {
	for _, s := range m.batches {
		for i, r := range s.Records {
			offset := s.BaseOffset + int64(i)
			if _, known := m.tombstoneSeen[offset]; r.Value == nil && offset < to && !known {
				m.tombstoneSeen[offset] = m.now
			}
		}
	}
}

// interrupt lets the disk fail, or be full, at any operation of a compaction.
func (m *compactionModel) interrupt(t *rapid.T) {
	d := m.log.Dirtiness(m.now, m.how())
	full := rapid.Bool().Draw(t, "full")
	m.failing.left, m.failing.err = rapid.IntRange(0, 40).Draw(t, "operations"), syscall.EIO
	if full {
		m.failing.err, m.failing.only = syscall.ENOSPC, "Create Write"
	}
	done, err := m.cleaner.Compact(m.log, m.now, m.how())
	m.failing.left, m.failing.only = math.MaxInt, ""
	m.compactedEnd = max(m.compactedEnd, d.End)
	m.noteTombstones(d.End) // the compaction may have reached the tombstones
	switch {
	case err == nil:
		m.compactedTo(done.To)
		return
	case full && errors.Is(err, syscall.ENOSPC):
		names, err := m.disk.List(dir)
		require.NoError(t, err)
		for _, name := range names {
			require.NotContains(t, name, "cleaned")
			require.NotContains(t, name, "swap")
		}
		require.NoError(t, m.log.Sync(), "the log goes on")
		return
	}
	require.ErrorIs(t, err, metadata.ErrStorage)
	require.ErrorIs(t, m.log.Sync(), metadata.ErrStorage, "a disk that failed is not written to again")
	if rapid.Bool().Draw(t, "power loss") {
		m.powerLoss(t)
	} else {
		m.crash(t)
	}
}

func (m *compactionModel) truncate(t *rapid.T) {
	to := rapid.Int64Range(m.hw, m.end()).Draw(t, "to")
	_, err := m.log.Truncate(to)
	require.NoError(t, err)
	if to < m.end() {
		m.cut(m.log.LogEndOffset())
	}
}

// cut forgets the batches that end above to.
func (m *compactionModel) cut(to int64) {
	m.batches = slices.DeleteFunc(m.batches, func(s batchtest.Spec) bool { return s.BaseOffset+int64(len(s.Records)) > to })
	m.durable, m.hw = min(m.durable, to), min(m.hw, to)
	m.clean, m.compactedEnd = min(m.clean, to), min(m.compactedEnd, to)
	m.sequence, m.last = [3]int32{}, [3]int{-1, -1, -1}
	for i, s := range m.batches {
		if s.Producer != nil {
			m.last[s.Producer.ID] = i
			m.sequence[s.Producer.ID] = s.Producer.Sequence + int32(len(s.Records))
		}
	}
	for offset := range m.tombstoneSeen {
		if offset >= to {
			delete(m.tombstoneSeen, offset)
		}
	}
}

// checkpoint writes a snapshot, as a clean shutdown does.
func (m *compactionModel) checkpoint(t *rapid.T) {
	require.NoError(t, m.log.Checkpoint(m.now))
	m.durable = m.log.LogEndOffset()
}

func (m *compactionModel) crash(t *rapid.T) {
	_ = m.log.Close()
	require.Empty(t, m.open(t).Corrupt)
}

// crashWhileIdle crashes between two operations. The newest snapshot must then be valid.
func (m *compactionModel) crashWhileIdle(t *rapid.T) {
	point := m.log.RecoveryPoint()
	m.crash(t)
	require.GreaterOrEqual(t, m.log.RecoveryPoint(), point, "Open accepts the snapshot")
}

func (m *compactionModel) powerLoss(t *rapid.T) {
	m.disk.PowerLoss()
	_ = m.log.Close()
	m.open(t) // what was not synced may look damaged
	require.GreaterOrEqual(t, m.log.LogEndOffset(), max(m.durable, m.compactedEnd))
	m.cut(m.log.LogEndOffset())
}

// retry sends the last batch of each producer again.
func (m *compactionModel) retry(t *rapid.T) {
	for _, i := range m.last {
		if i >= 0 {
			s := m.batches[i]
			info, err := m.log.AppendAsLeader(s.Bytes(), m.epoch, m.now)
			require.NoError(t, err)
			require.True(t, info.Duplicate)
			require.Equal(t, s.BaseOffset, info.BaseOffset)
		}
	}
}

package partition_test

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// TestLogAgainstModel applies all operations to a log in random order, with process crashes, power
// losses and disk failures in between, and compares the log with a slice of batches.
func TestLogAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		defer func() { _ = m.log.Close() }()
		t.Repeat(map[string]func(*rapid.T){
			"append":    m.appendAsLeader,
			"stage":     m.stage,
			"rest":      func(*rapid.T) { m.log.Rest() },
			"follow":    m.appendAsFollower,
			"truncate":  m.truncate,
			"reset":     m.reset,
			"start":     m.setLogStart,
			"lead":      m.startEpoch,
			"sync":      m.sync,
			"read":      m.read,
			"crash":     m.crash,
			"stop":      m.stop,
			"powerLoss": m.powerLoss,
			"breakdown": m.diskFailure,
			"":          m.check,
		})
	})
}

// model is a log in its simplest form.
type model struct {
	disk   *vfs.Mem
	faults vfs.Faults
	cfg    partition.Config
	log    *partition.Log

	base, start, end int64
	batches          []record.Batch
	epochs           []partition.EpochStart
	durable          int64 // a power loss leaves at least everything below this offset
	epoch            int32 // the newest that was ever used

	large bool // some batches are large enough to be shared with the memory disk
	lent  []lentSpan
}

// A lentSpan is a span that was lent, and its content at that time.
type lentSpan struct {
	span slab.Span
	was  string
}

func newModel(t *rapid.T) *model {
	m := &model{
		disk: vfs.NewMem(rapid.Uint64Range(0, 1000).Draw(t, "seed")),
		cfg: partition.Config{
			SegmentBytes:       rapid.IntRange(300, 900).Draw(t, "segment"),
			IndexIntervalBytes: rapid.IntRange(1, 300).Draw(t, "interval"),
			FlushMessages:      rapid.SampledFrom([]int64{0, 1}).Draw(t, "flush"),
		},
	}
	if m.large = rapid.Bool().Draw(t, "large batches"); m.large {
		m.cfg.SegmentBytes *= 80
	}
	m.open(t)
	return m
}

func (m *model) open(t *rapid.T) partition.Recovery {
	l, found, err := partition.Open(vfs.WithFaults(m.disk, &m.faults), dir, m.cfg)
	require.NoError(t, err)
	m.log = l
	return found
}

// spec generates a random batch for offset.
func (m *model) spec(t *rapid.T, offset int64) batchtest.Spec {
	s := batchtest.Spec{BaseOffset: offset, LeaderEpoch: m.epoch}
	sizes := rapid.IntRange(0, 60)
	if m.large && rapid.Bool().Draw(t, "large") {
		sizes = rapid.IntRange(3000, 6000) // large enough to be shared with the memory disk
	}
	for range rapid.IntRange(1, 3).Draw(t, "records") {
		s.Records = append(s.Records, batchtest.Record{Value: bytes.Repeat([]byte{byte(offset)}, sizes.Draw(t, "size"))})
	}
	if rapid.Bool().Draw(t, "idempotent") {
		s.Producer = &batchtest.Producer{
			ID:       rapid.Int64Range(0, 2).Draw(t, "producer"),
			Epoch:    rapid.Int16Range(0, 1).Draw(t, "producer epoch"),
			Sequence: rapid.SampledFrom([]int32{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, math.MaxInt32}).Draw(t, "sequence"),
		}
	}
	return s
}

func (m *model) recordAppended(b record.Batch) {
	m.batches = append(m.batches, b)
	m.assign(b.LeaderEpoch(), b.BaseOffset())
	m.end = b.NextOffset()
	if m.cfg.FlushMessages == 1 {
		m.durable = m.end
	}
}

func (m *model) assign(epoch int32, offset int64) {
	if n := len(m.epochs); n > 0 && m.epochs[n-1].Epoch == epoch {
		return
	}
	m.cutEpochs(offset)
	m.epochs = append(m.epochs, partition.EpochStart{Epoch: epoch, Offset: offset})
}

func (m *model) cutEpochs(offset int64) {
	m.epochs = slices.DeleteFunc(m.epochs, func(e partition.EpochStart) bool { return e.Offset >= offset })
}

// expect scans the model's batches to predict the result of appending an idempotent batch.
func (m *model) expect(b record.Batch) (duplicate record.Batch, err error) {
	var known []record.Batch
	for _, x := range m.batches {
		if x.ProducerID() != b.ProducerID() {
			continue
		}
		if len(known) > 0 && known[0].ProducerEpoch() != x.ProducerEpoch() {
			known = nil
		}
		known = append(known, x)
	}
	known = known[max(0, len(known)-5):]
	if b.ProducerID() < 0 || len(known) == 0 {
		return nil, nil
	}
	last := known[len(known)-1]
	switch {
	case b.ProducerEpoch() < last.ProducerEpoch():
		return nil, metadata.ErrInvalidProducerEpoch
	case b.ProducerEpoch() > last.ProducerEpoch() && b.BaseSequence() == 0:
		return nil, nil
	case b.ProducerEpoch() > last.ProducerEpoch():
		return nil, metadata.ErrOutOfOrderSequenceNumber
	}
	for _, x := range known {
		if x.BaseSequence() == b.BaseSequence() && x.LastSequence() == b.LastSequence() {
			return x, nil
		}
	}
	if next := (int64(last.LastSequence()) + 1) % (math.MaxInt32 + 1); int64(b.BaseSequence()) != next {
		return nil, metadata.ErrOutOfOrderSequenceNumber
	}
	return nil, nil
}

func (m *model) appendAsLeader(t *rapid.T) {
	m.epoch += rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "newer")
	s := m.spec(t, m.end)
	duplicate, want := m.expect(s.Bytes())
	info, err := appendAndSync(m.log, s.Bytes(), m.epoch)
	switch {
	case want != nil:
		require.ErrorIs(t, err, want)
	case duplicate != nil:
		require.NoError(t, err)
		require.True(t, info.Duplicate)
		require.Equal(t, [2]int64{duplicate.BaseOffset(), duplicate.LastOffset()}, [2]int64{info.BaseOffset, info.LastOffset})
	default:
		require.NoError(t, err)
		require.False(t, info.Duplicate)
		m.recordAppended(s.Bytes())
		require.Equal(t, m.end-1, info.LastOffset)
	}
}

// stage lets several batches share a write, or be written by a Flush that comes first.
func (m *model) stage(t *rapid.T) {
	var staged []partition.AppendInfo
	for range rapid.IntRange(1, 5).Draw(t, "batches") {
		s := m.spec(t, m.end)
		s.Producer = nil
		info, err := m.log.Stage(s.Bytes(), m.epoch, now)
		require.NoError(t, err)
		require.Equal(t, m.end, info.BaseOffset)
		m.recordAppended(s.Bytes())
		staged = append(staged, info)
	}
	if rapid.Bool().Draw(t, "settle") {
		require.NoError(t, m.log.Flush())
	}
	for _, info := range staged {
		written, err := m.log.AwaitWritten(info)
		require.NoError(t, err)
		require.NoError(t, m.log.AwaitSynced(written))
	}
}

func (m *model) appendAsFollower(t *rapid.T) {
	var all []byte
	end := m.end
	for range rapid.IntRange(1, 6).Draw(t, "batches") {
		m.epoch += rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "newer")
		s := m.spec(t, end)
		if s.Producer != nil { // the leader has checked the producer's batches
			if d, err := m.expect(s.Bytes()); d != nil || err != nil {
				s.Producer = nil
			}
		}
		b := record.Batch(s.Bytes())
		m.recordAppended(b)
		end = b.NextOffset()
		all = append(all, b...)
	}
	cut := rapid.IntRange(0, 40).Draw(t, "cut off")
	all = append(all, all[:cut]...)
	if !rapid.Bool().Draw(t, "shared") {
		_, err := m.log.AppendAsFollower(all, m.epoch)
		require.NoError(t, err)
		return
	}
	span := slab.CopyOf(all).Span(0, len(all))
	m.lent = append(m.lent, lentSpan{span, string(all)})
	_, err := m.log.AppendSpanAsFollower(span, m.epoch)
	require.NoError(t, err)
}

func (m *model) truncate(t *rapid.T) {
	to := rapid.Int64Range(max(0, m.base-2), m.end+2).Draw(t, "to")
	from, err := m.log.Truncate(to)
	require.NoError(t, err)
	require.Equal(t, m.end, from)
	m.cut(to)
}

func (m *model) cut(to int64) {
	if to < m.base {
		m.drop(to)
		return
	}
	if to > m.end {
		return
	}
	if to < m.end {
		keep := 0
		for keep < len(m.batches) && m.batches[keep].NextOffset() <= to {
			keep++
		}
		if m.end = m.batches[keep].BaseOffset(); m.end < m.start && m.start <= to {
			m.drop(m.start)
			return
		}
		m.batches = m.batches[:keep]
		m.start, m.durable = min(m.start, m.end), m.end
	}
	m.cutEpochs(m.end)
	if n := len(m.batches); len(m.epochs) == 0 && n > 0 {
		m.assign(m.batches[n-1].LeaderEpoch(), m.start)
	}
}

func (m *model) reset(t *rapid.T) {
	to := rapid.Int64Range(0, m.end+5).Draw(t, "to")
	require.NoError(t, m.log.Reset(to))
	m.drop(to)
}

func (m *model) drop(to int64) {
	m.base, m.start, m.end, m.durable = to, to, to, to
	m.batches, m.epochs = nil, nil
}

func (m *model) setLogStart(t *rapid.T) {
	to := rapid.Int64Range(m.base, m.end+1).Draw(t, "to")
	err := m.log.SetLogStart(to)
	if to > m.end {
		require.ErrorIs(t, err, metadata.ErrOffsetOutOfRange)
		return
	}
	require.NoError(t, err)
	m.start = max(m.start, to)
	for len(m.epochs) > 1 && m.epochs[1].Offset <= m.start {
		m.epochs = m.epochs[1:]
	}
	if len(m.epochs) > 0 {
		m.epochs[0].Offset = max(m.epochs[0].Offset, m.start)
	}
}

func (m *model) startEpoch(t *rapid.T) {
	m.epoch++
	require.NoError(t, m.log.StartEpoch(m.epoch))
	m.assign(m.epoch, m.end)
}

func (m *model) sync(t *rapid.T) {
	require.NoError(t, m.log.Sync())
	m.durable = m.end
}

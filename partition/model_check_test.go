package partition_test

import (
	"bytes"
	"fmt"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/partition"
)

func (m *model) read(t *rapid.T) {
	from, limit := rapid.Int64Range(m.start, m.end).Draw(t, "from"), rapid.Int64Range(0, m.end+1).Draw(t, "limit")
	maxBytes, must := rapid.IntRange(0, m.cfg.SegmentBytes+100).Draw(t, "bytes"), rapid.Bool().Draw(t, "at least one")
	got, err := m.log.Read(nil, from, limit, maxBytes, must)
	require.NoError(t, err)
	var want []byte
	for _, b := range m.batches {
		switch {
		case b.NextOffset() <= from:
			continue
		case b.NextOffset() > limit, len(want)+len(b) > maxBytes && (len(want) > 0 || !must):
		default:
			want = append(want, b...)
			continue
		}
		break
	}
	require.True(t, bytes.Equal(want, got), "read %d bytes instead of %d", len(got), len(want))
	lent, ok := m.log.Lend(nil, from, limit, maxBytes, must)
	if !ok {
		return
	}
	require.True(t, bytes.HasPrefix(want, slab.AppendTo(nil, lent)), "Lend and Read return different bytes")
	require.Equal(t, len(want) == 0, len(lent) == 0)
	for _, span := range lent {
		require.True(t, span.Shared())
		m.lent = append(m.lent, lentSpan{span, string(span.Bytes())})
	}
}

func (m *model) check(t *rapid.T) {
	require.Equal(t, [3]int64{m.start, m.end, int64(m.size())}, [3]int64{m.log.LogStartOffset(), m.log.LogEndOffset(), m.log.Size()})
	require.Equal(t, fmt.Sprint(m.epochs), fmt.Sprint(m.log.Epochs()))
	for e := int32(-1); e <= m.epoch+1; e++ {
		require.Equal(t, m.endOf(e), m.log.EndOffsetForEpoch(e), "epoch %d", e)
	}
	m.checkRecords(t)
	for _, l := range m.lent {
		require.True(t, string(l.span.Bytes()) == l.was, "a lent span has changed")
	}
}

func (m *model) checkRecords(t *rapid.T) {
	got, err := m.log.Read(nil, m.start, m.end, 1<<20, true)
	require.NoError(t, err)
	var want []byte
	for _, b := range m.batches {
		if b.NextOffset() > m.start {
			want = append(want, b...)
		}
	}
	require.True(t, bytes.Equal(want, got), "the log holds %d bytes instead of %d, or others", len(got), len(want))
}

func (m *model) size() (n int) {
	for _, b := range m.batches {
		n += len(b)
	}
	return n
}

func (m *model) endOf(epoch int32) partition.EpochEnd {
	floor, higher := int32(-1), int64(-1)
	for _, e := range m.epochs {
		switch {
		case e.Epoch <= epoch:
			floor = e.Epoch
		case higher < 0:
			higher = e.Offset
		}
	}
	switch {
	case epoch < 0 || len(m.epochs) == 0:
	case floor == epoch && higher < 0:
		return partition.EpochEnd{Epoch: epoch, Offset: m.end}
	case higher < 0: // newer than the log
	case floor < 0:
		return partition.EpochEnd{Epoch: epoch, Offset: higher}
	default:
		return partition.EpochEnd{Epoch: floor, Offset: higher}
	}
	return partition.EpochEnd{Epoch: -1, Offset: -1}
}

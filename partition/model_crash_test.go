package partition_test

import (
	"errors"
	"slices"
	"syscall"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
)

// This file holds the crashes, shutdowns and restarts of TestLogAgainstModel.

// crash ends the process and does nothing else.
func (m *model) crash(t *rapid.T) {
	require.NoError(t, m.log.Close())
	found := m.open(t)
	require.Equal(t, partition.Recovery{LogStartOffset: m.base, LogEndOffset: m.end}, found)
	m.reopened()
}

func (m *model) reopened() {
	m.start, m.epochs = m.base, nil
	for _, b := range m.batches {
		m.assign(b.LeaderEpoch(), b.BaseOffset())
	}
	if kept := m.log.Epochs(); len(m.batches) == 0 && m.base > 0 && len(kept) == 1 && kept[0].Offset == m.base {
		m.epochs = kept // an epoch that has begun without a record, or what retention has left
	}
}

// stop shuts the log down cleanly and reopens it.
func (m *model) stop(t *rapid.T) {
	require.NoError(t, m.log.Checkpoint(now))
	m.durable = m.end
	if rapid.Bool().Draw(t, "and the power goes") {
		m.disk.PowerLoss()
	}
	m.crash(t)
}

func (m *model) powerLoss(t *rapid.T) {
	m.disk.PowerLoss()
	_ = m.log.Close()
	m.open(t)
	m.checkAfterLoss(t, m.durable)
}

// checkAfterLoss updates the model from a log that has lost data. The log must hold a prefix of what was
// appended, at least up to the offset survives.
func (m *model) checkAfterLoss(t *rapid.T, survives int64) {
	end := m.log.LogEndOffset()
	require.GreaterOrEqual(t, end, survives)
	require.LessOrEqual(t, end, m.end)
	m.batches = slices.DeleteFunc(m.batches, func(b record.Batch) bool { return b.NextOffset() > end })
	m.end = m.base
	if n := len(m.batches); n > 0 {
		m.end = m.batches[n-1].NextOffset()
	}
	require.Equal(t, m.end, end, "the log ends at a batch boundary")
	m.reopened()
}

// diskFailure makes the disk fail during an append, and the node crash because of it.
func (m *model) diskFailure(t *rapid.T) {
	var heal func()
	if rapid.Bool().Draw(t, "short write") {
		heal = m.faults.ShortWrite("*.log", rapid.IntRange(0, 200).Draw(t, "keep"))
	} else {
		op := rapid.SampledFrom([]vfs.Op{vfs.OpWrite, vfs.OpSync, vfs.OpCreate, vfs.OpSyncDir, vfs.OpRename}).Draw(t, "op")
		heal = m.faults.Fail(op, "", syscall.EIO)
	}
	s := m.spec(t, m.end)
	s.Producer = nil
	_, err := appendAndSync(m.log, s.Bytes(), m.epoch)
	heal()
	if err == nil {
		m.recordAppended(s.Bytes())
		m.check(t)
		return
	}
	require.True(t, errors.Is(err, metadata.ErrStorage), "%v", err)
	m.checkRecords(t)                        // the epoch may have been entered before the failure
	m.batches = append(m.batches, s.Bytes()) // the batch may be there
	survives := m.end
	if rapid.Bool().Draw(t, "power loss") {
		m.disk.PowerLoss()
		survives = m.durable
	}
	m.end = m.batches[len(m.batches)-1].NextOffset()
	_ = m.log.Close()
	m.open(t)
	m.checkAfterLoss(t, survives)
}

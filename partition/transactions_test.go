package partition_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A txnProducer sends the batches and markers of producer 1 to a leader's log.
type txnProducer struct {
	*partition.Log
	t       *testing.T
	version metadata.TransactionVersion
}

func newTxnProducer(t *testing.T, v metadata.TransactionVersion) txnProducer {
	return txnProducer{open(t, vfs.NewMem(0), partition.Config{}), t, v}
}

func producerAtEpoch(epoch int16) metadata.Producer { return metadata.Producer{ID: 1, Epoch: epoch} }

func (p txnProducer) requestGuard(epoch int16, sequence int32) partition.VerificationGuard {
	p.t.Helper()
	issued, err := p.GuardFor(producerAtEpoch(epoch), sequence, p.version, now)
	require.NoError(p.t, err)
	return issued
}

func (p txnProducer) send(epoch int16, sequence int32, issued partition.VerificationGuard) error {
	_, err := appendWithGuard(p.Log, inTransaction(producerAtEpoch(epoch), sequence, "a=1"), issued, now)
	return err
}

func (p txnProducer) abort(epoch int16, coordinatorEpoch int32) error {
	return appendMarker(p.Log, metadata.Marker{Producer: producerAtEpoch(epoch), CoordinatorEpoch: coordinatorEpoch, Version: p.version}, now)
}

// Each script ends with a batch or marker that comes too late. The log rejects it, and accepts it once the
// corresponding safety check (guard.Guard) is removed.
func TestLateBatchesAndMarkersAreRejected(t *testing.T) {
	for g, c := range map[guard.Guard]struct {
		version metadata.TransactionVersion
		want    error
		script  func(x txnProducer) error
	}{
		guard.VerificationGuard: {metadata.TV1, metadata.ErrInvalidTxnState, func(x txnProducer) error {
			issued := x.requestGuard(0, 0)
			require.NoError(x.t, x.abort(0, 0))
			return x.send(0, 0, issued)
		}},
		guard.VerificationGuardUnique: {metadata.TV1, metadata.ErrInvalidTxnState, func(x txnProducer) error {
			issued := x.requestGuard(0, 0)
			require.NoError(x.t, x.abort(0, 0))
			x.requestGuard(0, 0) // for an attempt that the transaction coordinator will reject
			return x.send(0, 0, issued)
		}},
		guard.MarkerEpoch: {metadata.TV2, metadata.ErrInvalidProducerEpoch, func(x txnProducer) error {
			require.NoError(x.t, x.abort(1, 0))
			issued := x.requestGuard(1, 0)
			require.NoError(x.t, x.abort(1, 0), "a copy does no harm while nothing is open")
			require.NoError(x.t, x.send(1, 0, issued), "nor does it invalidate the next transaction's verification guard")
			return x.abort(1, 0)
		}},
		guard.CoordinatorEpoch: {metadata.TV1, metadata.ErrTransactionCoordinatorFenced, func(x txnProducer) error {
			require.NoError(x.t, x.abort(0, 5))
			require.NoError(x.t, x.send(1, 0, x.requestGuard(1, 0)))
			return x.abort(1, 4)
		}},
	} {
		t.Run(g.String(), func(t *testing.T) {
			require.ErrorIs(t, c.script(newTxnProducer(t, c.version)), c.want)
			defer g.Remove()()
			require.NoError(t, c.script(newTxnProducer(t, c.version)))
		})
	}
}

func TestOnlyTheFirstBatchNeedsAVerificationGuard(t *testing.T) {
	x := newTxnProducer(t, metadata.TV1)
	var none partition.VerificationGuard
	require.ErrorIs(t, x.send(3, 7, none), metadata.ErrInvalidTxnState)
	require.ErrorIs(t, x.send(3, 7, x.requestGuard(99, 0)), metadata.ErrInvalidTxnState, "the verification guard of another epoch")
	second, first := x.requestGuard(3, 8), x.requestGuard(3, 7)
	require.ErrorIs(t, x.send(3, 8, second), metadata.ErrOutOfOrderSequenceNumber, "it would overtake")
	require.NoError(t, x.send(3, 7, first))
	require.NoError(t, x.send(3, 8, second))
	require.Zero(t, x.requestGuard(3, 9))
	require.NoError(t, x.send(3, 9, none))

	plain := inTransaction(producerAtEpoch(3), 10, "a=1")
	plain.Transactional = false
	_, err := x.AppendAsLeader(plain.Bytes(), 0, now)
	require.ErrorIs(t, err, metadata.ErrInvalidTxnState)

	require.NoError(t, x.abort(3, 0))
	require.Zero(t, x.requestGuard(3, 9))
	require.NoError(t, x.send(3, 9, none), "a duplicate")
	require.Empty(t, x.OpenTransactions())
	require.ErrorIs(t, x.send(3, 10, none), metadata.ErrInvalidTxnState)
	x.requestGuard(3, 0) // for a batch that was lost long ago
	require.NoError(t, x.send(3, 10, x.requestGuard(3, 10)))

	require.NoError(t, x.abort(4, 0))
	_, err = x.GuardFor(producerAtEpoch(3), 11, metadata.TV1, now)
	require.ErrorIs(t, err, metadata.ErrInvalidProducerEpoch)
	require.ErrorIs(t, x.send(3, 11, partition.SkipVerification), metadata.ErrInvalidProducerEpoch)
	require.ErrorIs(t, x.abort(3, 0), metadata.ErrInvalidProducerEpoch)
	require.NoError(t, x.send(4, 0, partition.SkipVerification))
}

func TestATransactionOfTV2BeginsAtSequenceZero(t *testing.T) {
	x := newTxnProducer(t, metadata.TV2)
	require.ErrorIs(t, x.send(0, 1, x.requestGuard(0, 1)), metadata.ErrOutOfOrderSequenceNumber)
	require.NoError(t, x.send(0, 0, x.requestGuard(0, 0)))
}

func TestGuardsAndProducersExpireButOpenTransactionsDoNot(t *testing.T) {
	x := newTxnProducer(t, metadata.TV1)
	issued := x.requestGuard(0, 0)
	appendScript(t, x.Log, "2:a=1 3:a=2 3:abort")
	x.ExpireProducers(now.Add(25 * time.Hour))
	require.ErrorIs(t, x.send(0, 0, issued), metadata.ErrInvalidTxnState)
	require.Len(t, x.Producers(), 1)

	_, err := x.Truncate(2)
	require.NoError(t, err)
	want := []partition.OpenTransaction{{Producer: metadata.Producer{ID: 2}}, {Producer: metadata.Producer{ID: 3}, FirstOffset: 1}}
	require.Equal(t, want, x.OpenTransactions(), "without its marker, even that of an expired producer is open again")
	require.NoError(t, x.Reset(10))
	appendScript(t, x.Log, "a=3")
	require.Equal(t, "a=3", consumed(t, x.Log))
}

func TestMarker_UsesKafkaFormatAndIgnoresTopicConfig(t *testing.T) {
	l := open(t, vfs.NewMem(0), partition.Config{MaxMessageBytes: 1, SegmentBytes: 1, CompressionType: "gzip"})
	m := metadata.Marker{Producer: producerAtEpoch(7), Commit: true, CoordinatorEpoch: 9}
	require.NoError(t, appendMarker(l, m, now))
	require.ErrorIs(t, appendMarker(l, metadata.Marker{Producer: metadata.NoProducer}, now), metadata.ErrInvalidProducerEpoch)
	got, err := l.Read(nil, 0, math.MaxInt64, 1000, true)
	require.NoError(t, err)
	require.Equal(t, markerSpec(m).Bytes(), got)
}

func TestATransactionIsUndecidedUntilItsMarkerIsCommitted(t *testing.T) {
	disk := vfs.NewMem(0)
	l := logFromScript(t, disk, "a=0 1:a=1 2:a=2 3:a=3 2:abort 1:commit a=6 3:commit")
	byHighWatermark := func() (stable []int64) {
		for hw := range l.LogEndOffset() + 1 {
			stable = append(stable, l.LastStableOffset(hw))
		}
		return stable
	}
	want := []int64{0, 1, 1, 1, 1, 1, 3, 3, 8}
	require.Equal(t, want, byHighWatermark())
	require.NoError(t, l.Checkpoint(now))
	l, _ = reopen(t, l, disk, partition.Config{})
	require.Equal(t, want, byHighWatermark(), "from the snapshot")

	defer guard.MarkerCommitted.Remove()()
	require.Equal(t, []string{"a=0", "a=1"}, consume(t, l, 0, 2, 1), "without the guard, by a marker that may be lost")
}

func TestAStagedMarkerDecidesNothing(t *testing.T) {
	l := logFromScript(t, vfs.NewMem(0), "1:a=1")
	_, err := l.StageMarker(metadata.Marker{Producer: producerAtEpoch(0), Commit: true}, 0, now)
	require.NoError(t, err)
	require.Empty(t, consumed(t, l))
	require.NoError(t, l.AwaitStaged())
	require.Equal(t, "a=1", consumed(t, l))
}

func TestAnAbortIsFoundInALaterSegment(t *testing.T) {
	l := logFromScript(t, vfs.NewMem(0), "1:a=1 b=1 | 2:c=1 2:abort | 1:abort 1:d=1 1:commit")
	require.Equal(t, "b=1 d=1", consumed(t, l))
	defer guard.AbortedInLaterSegments.Remove()()
	require.Equal(t, "a=1 b=1 d=1", consumed(t, l), "without the guard")
}

// The truncation makes the log forget producer 1, whose records are deleted and in no snapshot.
func TestATransactionStaysUndecidedWhenAnOlderOneIsForgotten(t *testing.T) {
	l := logFromScript(t, vfs.NewMem(0), "1:a=0 | 2:a=1 2:commit 1:abort")
	require.NoError(t, l.SetLogStart(1))
	require.Equal(t, 1, retain(t, l, 0, 2, keepForever))
	require.NoError(t, l.Distrust())
	_, err := l.Truncate(3)
	require.NoError(t, err)
	require.EqualValues(t, 1, l.LastStableOffset(2))
}

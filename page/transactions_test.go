package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// A busyRecording is the recording of a cluster in which broker 2 coordinates the transactional id pricer.
type busyRecording struct {
	*Recorder
	*run
}

func newBusyRecording(commits int) busyRecording {
	r := New("transactions")
	b := busyRecording{r, r.begin(emptyState())}
	for range commits {
		b.emit(true, event.TransactionBegun, event.TransactionPrepared, event.TransactionEnded)
	}
	return b
}

func (b busyRecording) emit(commit bool, kinds ...event.Kind) {
	for _, kind := range kinds {
		b.add(b.run, brokersim.Event{Seq: b.lastSeen + 1, Kind: kind, Node: "broker-2", Part: -1, Data: map[string]any{"id": "pricer", "commit": commit}})
	}
}

func TestThousandsOfCommitsAreOneStep(t *testing.T) {
	b := newBusyRecording(5000)
	b.emit(false, event.TransactionBegun, event.ProducerFenced)
	require.Len(t, b.lines, maxRoutineLines+2)
	require.Equal(t, "4998 more transactions are committed", b.lines[maxRoutineLines].Say)
	require.Equal(t, tree{"state": "Ongoing", "broker": "2"}, b.now.at("transactions", "pricer"))

	b.emit(false, event.TransactionPrepared, event.TransactionEnded)
	require.Len(t, b.lines, maxRoutineLines+4, "an abort is always shown")
	require.Equal(t, "CompleteAbort", b.now.at("transactions", "pricer", "state"))
	b.emit(false, event.TransactionalIDExpired)
	require.Empty(t, b.now["transactions"])
}

func TestATransactionAfterAPauseIsShown(t *testing.T) {
	b := newBusyRecording(3)
	b.routineSeries.ms -= pauseMS
	b.emit(true, event.TransactionBegun)
	require.Len(t, b.lines, maxRoutineLines+2)
	require.Equal(t, "1 more transaction is committed", b.lines[maxRoutineLines].Say)
}

// Routine events have no lines, but the state must not fall behind them.
func TestFlush_IncludesRoutineEvents(t *testing.T) {
	b := newBusyRecording(10)
	b.emit(true, event.TransactionBegun)
	b.flush(false)
	require.Equal(t, "Ongoing", b.now.at("transactions", "pricer", "state"))
	b.emit(true, event.TransactionPrepared, event.TransactionEnded)
	b.flush(false)
	require.Equal(t, "CompleteCommit", b.now.at("transactions", "pricer", "state"))
}

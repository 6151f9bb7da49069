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

// In a busy cluster, every snapshot is older than the newest event. Samples must still update the logs.
func TestSample_MayBeOlderThanRoutineEvents(t *testing.T) {
	b := newBusyRecording(10)
	s := brokersim.Snapshot{
		Seq: b.lastSeen - 2, Until: b.lastSeen - 1,
		Transactions: []brokersim.TransactionState{{ID: "pricer", State: "Ongoing", Broker: 2}},
		Partitions: []brokersim.PartitionState{{
			Topic: "priced", Leader: 1, HighWatermark: 19, LastStable: 18, Replicas: []brokersim.ReplicaState{{Broker: 1, LEO: 19, HW: 19}},
		}},
	}
	require.True(t, b.sample(b.run, s))
	require.EqualValues(t, 18, b.now.at("parts", "priced-0", "logs", "1", "stable"))
	require.Equal(t, "CompleteCommit", b.now.at("transactions", "pricer", "state"), "the events are newer than the snapshot")

	s.Seq, s.Until, s.Partitions[0].LastStable, s.Transactions[0].Broker = b.lastSeen, b.lastSeen, 19, 3
	require.True(t, b.sample(b.run, s))
	require.Nil(t, b.now.at("parts", "priced-0", "logs", "1", "stable"))
	require.Equal(t, "3", b.now.at("transactions", "pricer", "broker"))

	b.emit(false, event.ProducerFenced)
	require.False(t, b.sample(b.run, s))
}

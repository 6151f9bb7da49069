package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// A busy is the recording of a cluster in which broker 2 has the transactional id pricer.
type busy struct {
	*Recorder
	*run
}

func newBusy(commits int) busy {
	r := New("transactions")
	b := busy{r, r.begin(emptyState())}
	for range commits {
		b.happen(true, event.TransactionBegun, event.TransactionPrepared, event.TransactionEnded)
	}
	return b
}

func (b busy) happen(commit bool, kinds ...event.Kind) {
	for _, kind := range kinds {
		b.add(b.run, brokersim.Event{Seq: b.seen + 1, Kind: kind, Node: "broker-2", Part: -1, Data: map[string]any{"id": "pricer", "commit": commit}})
	}
}

func TestThousandsOfCommitsAreOneStep(t *testing.T) {
	b := newBusy(5000)
	b.happen(false, event.TransactionBegun, event.ProducerFenced)
	require.Len(t, b.lines, mostRoutine+2)
	require.Equal(t, "4998 more transactions are committed", b.lines[mostRoutine].Say)
	require.Equal(t, tree{"state": "Ongoing", "broker": "2"}, b.now.at("transactions", "pricer"))

	b.happen(false, event.TransactionPrepared, event.TransactionEnded)
	require.Len(t, b.lines, mostRoutine+4, "an abort is always shown")
	require.Equal(t, "CompleteAbort", b.now.at("transactions", "pricer", "state"))
	b.happen(false, event.TransactionalIDExpired)
	require.Empty(t, b.now["transactions"])
}

func TestATransactionAfterAPauseIsShown(t *testing.T) {
	b := newBusy(3)
	b.stretch.ms -= pauseMS
	b.happen(true, event.TransactionBegun)
	require.Len(t, b.lines, mostRoutine+2)
	require.Equal(t, "1 more transaction is committed", b.lines[mostRoutine].Say)
}

// No look at a busy cluster is as new as its newest event. The logs must move all the same.
func TestALookMayBeOlderThanRoutineEvents(t *testing.T) {
	b := newBusy(10)
	s := brokersim.Snapshot{
		Seq: b.seen - 2, Until: b.seen - 1,
		Transactions: []brokersim.TransactionState{{ID: "pricer", State: "Ongoing", Broker: 2}},
		Partitions: []brokersim.PartitionState{{
			Topic: "priced", Leader: 1, HighWatermark: 19, LastStable: 18, Replicas: []brokersim.ReplicaState{{Broker: 1, LEO: 19, HW: 19}},
		}},
	}
	require.True(t, b.look(b.run, s))
	require.EqualValues(t, 18, b.now.at("parts", "priced-0", "logs", "1", "stable"))
	require.Equal(t, "CompleteCommit", b.now.at("transactions", "pricer", "state"), "the events know better")

	s.Seq, s.Until, s.Partitions[0].LastStable, s.Transactions[0].Broker = b.seen, b.seen, 19, 3
	require.True(t, b.look(b.run, s))
	require.Nil(t, b.now.at("parts", "priced-0", "logs", "1", "stable"))
	require.Equal(t, "3", b.now.at("transactions", "pricer", "broker"))

	b.happen(false, event.ProducerFenced)
	require.False(t, b.look(b.run, s))
}

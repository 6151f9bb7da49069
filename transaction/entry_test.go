package transaction

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/metadata"
)

var (
	noon       = time.UnixMilli(1e12)
	partitions = []Partition{
		{metadata.TopicPartition{Topic: "a"}, metadata.UUID{1}},
		{metadata.TopicPartition{Topic: "a", Partition: 1}, metadata.UUID{1}},
		{metadata.TopicPartition{Topic: "a"}, metadata.UUID{2}},
		{metadata.TopicPartition{Topic: "b"}, metadata.UUID{3}},
	}
)

// However a transaction in the last epoch ends, its markers fence that epoch and the producer gets a new id.
func TestKAFKA20310_EpochExhausted(t *testing.T) {
	last := metadata.Producer{ID: 7, Epoch: lastEpoch}
	open := Entry{ID: "t", Producer: last, Last: metadata.NoProducer, NextID: -1, State: Ongoing, Started: noon, Timeout: time.Second, Partitions: partitions}
	for name, end := range map[string]func(StepContext) (Step, error){
		"committed":  func(at StepContext) (Step, error) { return open.End(last, true, metadata.TV2, at) },
		"timed out":  open.TimeOut,
		"taken over": func(at StepContext) (Step, error) { return open.Init(metadata.NoProducer, time.Second, at) },
	} {
		for _, level := range []metadata.TransactionVersion{metadata.TV1, metadata.TV2} {
			at := StepContext{Now: noon.Add(time.Minute), Level: level, FreshID: 8}
			step, err := end(at)
			require.NoError(t, err, name)
			require.Equal(t, metadata.Producer{ID: 7, Epoch: math.MaxInt16}, step.Marker(0).Producer, name)
			loaded, err := Read(step.Key(), step.Value())
			require.NoError(t, err, name)
			step, err = loaded.Complete(at)
			require.NoError(t, err, name)
			next, err := step.End(last, step.State.Commits(), metadata.TV2, at)
			if step.Version < metadata.TV2 {
				require.ErrorIs(t, err, metadata.ErrProducerFenced, name)
				next, err = step.Init(metadata.NoProducer, time.Second, at)
			}
			require.NoError(t, err, name)
			require.Equal(t, metadata.Producer{ID: 8}, next.Successor(), name)
		}
	}
}

// The rules hold for random requests from all past and current producers, in any order and in both protocols.
func TestAnyRequestsKeepTheRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := UnknownEntry("t")
		e.State, e.Timeout, e.Updated = Empty, time.Second, noon
		e.Producer = metadata.Producer{Epoch: rapid.SampledFrom([]int16{0, lastEpoch - 2}).Draw(t, "epoch")}
		issued, fenced := []metadata.Producer{metadata.NoProducer, e.Producer}, 1 // issued[:fenced] must be rejected
		at, ids := StepContext{Now: noon}, int64(0)
		version := rapid.SampledFrom([]metadata.TransactionVersion{metadata.TV0, metadata.TV2})
		for range 50 {
			who := len(issued) - 1 - rapid.IntRange(0, len(issued)-1).Draw(t, "age")
			p, v, n := issued[who], version.Draw(t, "version"), rapid.IntRange(0, 3).Draw(t, "n")
			what := rapid.SampledFrom([]string{"add", "end", "complete", "init", "take over", "time out"}).Draw(t, "what")
			decide := map[string]func(StepContext) (Step, error){
				"add":       func(at StepContext) (Step, error) { return e.Add(p, partitions[n:n+1], v, at) },
				"end":       func(at StepContext) (Step, error) { return e.End(p, n%2 == 0, v, at) },
				"init":      func(at StepContext) (Step, error) { return e.Init(p, time.Second, at) },
				"take over": func(at StepContext) (Step, error) { return e.Init(metadata.NoProducer, time.Second, at) },
				"complete":  e.Complete, "time out": e.TimeOut,
			}[what]
			at.Now, at.Level, at.FreshID = at.Now.Add(400*time.Millisecond), version.Draw(t, "level"), -1
			step, err := decide(at)
			if errors.Is(err, ErrNeedsFreshID) {
				ids++
				at.FreshID = ids
				step, err = decide(at)
			}
			if err != nil {
				continue
			}
			if what == "add" || what == "end" || what == "init" && who > 0 {
				require.GreaterOrEqual(t, who, fenced, "a fenced producer is served")
			}
			if what == "end" {
				require.Equal(t, n%2 == 0, step.State.Commits(), "the answer is true")
			}
			requireFollows(t, e, step)
			if e = step.Entry; what == "take over" && e.State == Empty {
				fenced = len(issued)
			}
			if (what == "end" || e.State == Empty) && e.Successor() != issued[len(issued)-1] {
				require.LessOrEqual(t, e.Successor().Epoch, int16(lastEpoch))
				issued = append(issued, e.Successor())
			}
		}
	})
}

func requireFollows(t *rapid.T, e Entry, next Step) {
	require.True(t, next.Producer.ID > e.Producer.ID || next.Producer.ID == e.Producer.ID && next.Producer.Epoch >= e.Producer.Epoch, "no epoch goes back")
	switch {
	case next.Cause == Unchanged:
		require.Equal(t, e, next.Entry)
	case e.State == Ongoing:
		require.True(t, next.State == Ongoing || next.State.Prepared(), "what is open gets markers")
		require.Subset(t, next.Partitions, e.Partitions)
		require.Equal(t, e.Started, next.Started)
	case e.State.Prepared():
		require.True(t, next.State.Complete() && next.State.Commits() == e.State.Commits(), "a decision stands")
	default:
		require.Empty(t, e.Partitions)
		require.NotEqual(t, PrepareCommit, next.State)
	}
	read, err := Read(next.Key(), next.Value())
	require.NoError(t, err)
	next.takenOver = false
	require.Equal(t, next.Entry, read, "the next broker knows the same")
}

func TestRead_RejectsTruncatedRecords(t *testing.T) {
	e := Entry{ID: "t", State: Ongoing, Partitions: partitions}
	key, value := e.Key(), e.Value()
	for n := range len(value) {
		_, err := Read(key, value[:n])
		require.ErrorIs(t, err, metadata.ErrCorruptMessage, n)
	}
	_, err := Read(key[:3], value)
	require.ErrorIs(t, err, metadata.ErrCorruptMessage)
}

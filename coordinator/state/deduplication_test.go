package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/metadata"
)

// Requests are sent any number of times and arrive in any order, some of them late. Brokers restart, and coordinator
// nodes restart from a snapshot. Each request is executed at most once, and every copy that a broker may still be
// waiting for gets the same result.
func TestOnce_ExecutesAtMostOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newWorld(t)
		var sent []DeduplicatedRequest
		newest, arrived := map[metadata.Origin]int64{}, map[metadata.Origin]int64{} // by forwarding slot, which is an origin without a number
		first := map[metadata.Origin]string{}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			switch rapid.SampledFrom([]string{"send", "send", "copy", "copy", "copy", "restart", "snapshot", "group"}).Draw(t, "step") {
			case "group":
				kept, _ := g.state.Image().Group("billing")
				g.apply(t, EncodeCommand(ChangeGroup{ID: "billing", Presumes: kept.Offset, Whole: true, Facts: []byte("facts")}))
				continue
			case "restart":
				id := rapid.Int32Range(0, 1).Draw(t, "who")
				b, _ := g.state.Image().Broker(id)
				g.apply(t, EncodeCommand(FenceBroker{id, b.Epoch, "drawn"}))
				g.apply(t, EncodeCommand(g.register(id, b.Epoch)))
				g.apply(t, EncodeCommand(UnfenceBroker{id, g.offset}))
				continue
			case "snapshot":
				var err error
				g.state, err = Decode(g.state.Snapshot().AppendTo(nil), g.state.config)
				require.NoError(t, err)
				continue
			case "send":
				b, _ := g.state.Image().Broker(rapid.Int32Range(0, 1).Draw(t, "by"))
				slot := metadata.Origin{Broker: b.ID, BrokerEpoch: b.Epoch, Lane: rapid.Int32Range(0, 1).Draw(t, "lane")}
				newest[slot] += int64(rapid.IntRange(1, 2).Draw(t, "step")) // a request may never arrive
				c := DeduplicatedRequest{slot, g.drawRequest(t)}
				c.Number = newest[slot]
				sent = append(sent, c)
			}
			if len(sent) == 0 {
				continue
			}
			c := sent[rapid.IntRange(0, len(sent)-1).Draw(t, "which")]
			c.Request = g.copyOf(c.Request)
			before := g.state.Image()
			slot := c.Origin
			slot.Number = 0
			r := g.apply(t, EncodeCommand(c))
			b, _ := before.Broker(c.Broker)
			answer, again := first[c.Origin]
			switch {
			case b.Epoch != c.BrokerEpoch:
				require.ErrorIs(t, r.Err, metadata.ErrStaleBrokerEpoch)
				require.Same(t, before, g.state.Image())
			case c.Number < arrived[slot]:
				require.ErrorIs(t, r.Err, metadata.ErrRequestTimedOut)
				require.Same(t, before, g.state.Image())
			case again:
				require.Equal(t, answer, clientView(r))
				require.Same(t, before, g.state.Image())
			default:
				if _, ok := c.Request.(DeleteGroup); !ok {
					require.NoError(t, r.Err)
				}
				first[c.Origin], arrived[slot] = clientView(r), c.Number
			}
		}
	})
}

// drawRequest generates a random client request, usually for one of a few topics.
func (w *world) drawRequest(t *rapid.T) Request {
	name := rapid.SampledFrom([]string{"a", "b", "a/b"}).Draw(t, "name")
	topic := w.state.Image().TopicByName(name)
	switch rapid.SampledFrom([]string{"create", "delete", "elect", "group"}).Draw(t, "request") {
	case "group":
		kept, _ := w.state.Image().Group("billing")
		return DeleteGroup{"billing", kept.Offset}
	case "create":
		return CreateTopics{Topics: []NewTopic{
			{Name: name, Partitions: 2, ReplicationFactor: 2, Configs: map[string]string{"min.insync.replicas": "2"}},
			{Name: "c", Partitions: -1, ReplicationFactor: -1},
		}}
	case "delete":
		refs := []TopicRef{{Name: name}, {Name: "c"}}
		if topic != nil {
			refs[0] = TopicRef{ID: topic.ID}
		}
		return DeleteTopics{refs}
	}
	if topic == nil {
		return ElectLeaders{}
	}
	return ElectLeaders{Partitions: []metadata.TopicIDPartition{{Topic: topic.ID}, {Topic: topic.ID, Partition: 9}, {}}}
}

// copyOf returns the command that a coordinator builds from another copy of a request, with new topic ids and another
// seed.
func (w *world) copyOf(r Request) Request {
	c, ok := r.(CreateTopics)
	if !ok {
		return r
	}
	c.Seed, c.Topics = uint64(w.offset), append([]NewTopic(nil), c.Topics...)
	for i := range c.Topics {
		c.Topics[i].ID = metadata.UUID{3, byte(w.offset), byte(w.offset >> 8), byte(i)}
	}
	return c
}

// clientView returns the part of a result that the client receives, as text.
func clientView(r Result) string {
	var all strings.Builder
	fmt.Fprintln(&all, r.Err)
	for _, t := range r.Created {
		fmt.Fprintln(&all, t.Name, t.ID, t.Partitions, t.ReplicationFactor, t.Configs, t.Err)
	}
	for _, t := range r.Deleted {
		fmt.Fprintln(&all, t.TopicRef.ID, t.Name, t.Err)
	}
	for _, p := range r.Partitions {
		fmt.Fprintln(&all, p.Topic, p.ID.Partition, p.Err)
	}
	return all.String()
}

// A stored result has the same errors as the original, but drops their texts if there are very many. A request whose
// result is too large even without the texts is still executed.
func TestOnce_LargeResultDropsErrorTexts(t *testing.T) {
	for n, want := range map[int]error{100: nil, 20_000: nil, 150_000: metadata.ErrRequestTimedOut} {
		s := newHarness(t)
		s.apply(s.registration(1, "", -1, 0))
		c := DeduplicatedRequest{metadata.Origin{Broker: 1, BrokerEpoch: 1, Number: 1}, DeleteTopics{make([]TopicRef, n)}}
		first, second := s.state.Apply(2, c), s.state.Apply(3, c)
		require.ErrorIs(t, second.Err, want)
		if want != nil {
			continue
		}
		require.Len(t, second.Deleted, n)
		require.Equal(t, first.Deleted[0].Err.Error(), second.Deleted[0].Err.Error())
		require.ErrorIs(t, second.Deleted[n-1].Err, metadata.ErrUnknownTopicOrPartition)
		require.LessOrEqual(t, len(s.state.Snapshot().AppendTo(nil)), maxTexts+2*n+200)
	}
}

// The stored result for a topic of ten thousand partitions does not contain a second copy of the topic.
func TestARememberedTopicIsSmall(t *testing.T) {
	s := newHarness(t)
	for id := range int32(3) {
		s.apply(s.registration(id, "", -1, 0))
		s.apply(UnfenceBroker{id, s.offset})
	}
	before := len(s.state.Snapshot().AppendTo(nil)) - len(s.state.Image().AppendTo(nil))
	r := s.apply(DeduplicatedRequest{metadata.Origin{Broker: 1, BrokerEpoch: 3, Number: 1}, CreateTopics{Topics: []NewTopic{
		{Name: "orders", ID: metadata.UUID{1}, Partitions: metadata.MaxNewPartitions, ReplicationFactor: 3},
	}}})
	require.NoError(t, r.Created[0].Err)
	after := len(s.state.Snapshot().AppendTo(nil)) - len(s.state.Image().AppendTo(nil))
	require.Less(t, after-before, 100)
}

// The largest request that can succeed has a result that is remembered.
func TestOnce_StoresLargestCreateTopicsResult(t *testing.T) {
	c, r := CreateTopics{}, Result{}
	for range metadata.MaxNewPartitions {
		c.Topics = append(c.Topics, NewTopic{Name: "orders"})
		r.Created = append(r.Created, CreatedTopic{Name: "orders", ID: metadata.UUID{1}, Partitions: 1, ReplicationFactor: 3})
	}
	require.Equal(t, r, outcomeOf(1, c, r).storedResult(c))
}

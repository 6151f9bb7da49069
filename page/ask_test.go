package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// The correct answer is what the event reports, and neither a hint nor the order of the answers gives it away.
func TestQuestions(t *testing.T) {
	r := &run{now: emptyState(), guide: newGuide()}
	merge(tree(r.now), tree{
		"brokers": tree{"1": tree{"process": "killed"}, "2": tree{"process": "running", "as": "unfenced"}, "3": tree{"process": "running"}},
		"parts": tree{
			"orders-0": tree{"on": ids([]int32{2, 1}), "isr": ids([]int32{2}), "need": int64(1)},
			"wide-0":   tree{"on": ids([]int32{1, 3, 2}), "isr": ids([]int32{3, 2})},
			"alone-0":  tree{"on": ids([]int32{1})},
		},
		"groups": tree{"billing": tree{"members": int64(1)}, "small": tree{"members": int64(0)}},
	})
	places := map[int]bool{}
	type data = map[string]any
	for _, c := range []struct {
		kind        event.Kind
		topic       string
		data        data
		text, right string
	}{
		{event.LeaderElected, "orders", data{"leader": int32(2), "from": int32(1)}, "Broker 1 is gone. Who will lead orders-0?", "Broker 2"},
		{event.LeaderElected, "wide", data{"leader": int32(3), "from": int32(1)}, "Broker 1 is gone. Who will lead wide-0?", "Broker 2 or 3"},
		{event.LeaderElected, "wide", data{"leader": int32(3), "from": int32(2)}, "", ""},
		{event.LeaderLost, "orders", data{"from": int32(1)}, "Broker 1 is gone. Who will lead orders-0?", "Nobody"},
		{event.LogTruncated, "orders", nil, "Broker 1 has records of orders-0 that the leader does not have. What happens to them?", "They are truncated"},
		{event.GroupMemberExpired, "", data{"group": "billing"}, "A member of group billing is gone. Who reads its partitions?", "The other members, from its committed offsets"},
		{event.GroupMemberLeft, "", data{"group": "small"}, "", ""},
		{event.LeaderLost, "alone", nil, "", ""},
		{event.LeaderElected, "unknown", nil, "", ""},
		{event.ISRShrunk, "orders", data{"left": []int32{1}}, "", ""},
		{event.ISRShrunk, "wide", data{"left": []int32{3}}, "Broker 3 does not keep up with the leader of wide-0. What happens?", "It is removed from the ISR"},
	} {
		q := r.questionFor(brokersim.Event{Kind: c.kind, Topic: c.topic, Node: "broker-1", Data: c.data})
		if c.text == "" {
			require.Nil(t, q, c.kind)
			continue
		}
		require.Equal(t, c.text, q.Text, c.kind)
		require.Equal(t, c.right, q.Answers[q.Right], c.kind)
		require.Empty(t, q.Hint, c.kind)
		places[q.Right] = true
		require.Equal(t, q, r.guide.firstTime(q))
		require.Nil(t, r.guide.firstTime(q), "a run asks a question once")
	}
	require.Greater(t, len(places), 1)
	q := acknowledgementQuestion(r.now, "orders-0")
	require.Empty(t, q.Hint)
	require.Equal(t, []string{"1 replica", "2 replicas"}, q.Answers, "with an ISR of one, no other answer may be correct too")
	require.Equal(t, "1 replica", q.Answers[q.Right])
}

package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// Each question can be answered from the state before the event, and the correct answer is what the event reports.
func TestQuestions(t *testing.T) {
	before := emptyState()
	merge(tree(before), tree{
		"brokers": tree{"1": tree{"process": "killed"}, "2": tree{"process": "running"}},
		"parts": tree{
			"orders-0": tree{"on": []any{int64(2), int64(1)}, "leader": int64(1), "isr": []any{int64(2)}, "need": int64(1)},
			"alone-0":  tree{"on": []any{int64(1)}, "leader": int64(1)},
		},
		"groups": tree{"billing": tree{"members": int64(2)}, "small": tree{"members": int64(1)}},
	})
	type data = map[string]any
	askAbout := func(kind event.Kind, topic string, d data) (text, right string) {
		q := questionFor(before, brokersim.Event{Kind: kind, Topic: topic, Node: "broker-1", Data: d})
		if q == nil {
			return "", ""
		}
		return q.Text, q.Answers[q.Right]
	}
	for _, c := range []struct {
		kind        event.Kind
		topic       string
		data        data
		text, right string
	}{
		{event.LeaderElected, "orders", data{"leader": int32(2)}, "Broker 1 is gone. Who will lead orders-0?", "Broker 2"},
		{event.LeaderLost, "orders", nil, "Broker 1 is gone. Who will lead orders-0?", "Nobody"},
		{event.LogTruncated, "orders", nil, "Broker 1 has records of orders-0 that the leader does not have. What happens to them?", "They are truncated"},
		{event.GroupMemberExpired, "", data{"group": "billing"}, "A member of group billing is gone. Who reads its partitions?", "The other members, from its committed offsets"},
		{event.GroupMemberLeft, "", data{"group": "small"}, "", ""},
		{event.LeaderLost, "alone", nil, "", ""},
		{event.LeaderElected, "unknown", nil, "", ""},
		{event.ISRShrunk, "orders", nil, "", ""},
	} {
		text, right := askAbout(c.kind, c.topic, c.data)
		require.Equal(t, c.text, text, c.kind)
		require.Equal(t, c.right, right, c.kind)
	}
	q := acknowledgementQuestion(before, "orders-0")
	require.Contains(t, q.Hint, "The ISR has size 1, and the minimum is 1")
	require.Equal(t, []string{"1 replica", "2 replicas"}, q.Answers, "with an ISR of one, no other answer may be correct too")
	require.Equal(t, "1 replica", q.Answers[q.Right])
}

package offsets_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
)

func record(group string, p metadata.TopicPartition, c *offsets.Commit) offsets.Record {
	return offsets.Record{Group: group, TopicPartition: p, Commit: c}
}

func TestATableHoldsTheNewest(t *testing.T) {
	var table offsets.Table
	a, b := metadata.TopicPartition{Topic: "t", Partition: 0}, metadata.TopicPartition{Topic: "t", Partition: 1}
	require.EqualValues(t, -1, table.Last("g"))
	table.Take(record("g", a, &offsets.Commit{Offset: 1}), 10)
	table.Take(record("g", b, &offsets.Commit{Offset: 2}), 11)
	table.Take(record("g", a, &offsets.Commit{Offset: 3}), 12)
	table.Take(record("h", a, &offsets.Commit{Offset: 4}), 13)
	c, ok := table.Get("g", a)
	require.True(t, ok)
	require.EqualValues(t, 3, c.Offset)
	require.EqualValues(t, 12, table.Last("g"))
	require.Equal(t, []string{"g", "h"}, table.Groups())
	require.Equal(t, []metadata.TopicPartition{a, b}, offsets.SortedPartitions(table.Of("g")))

	of := table.Of("g")
	table.Take(record("g", a, nil), 14)
	table.Take(record("g", b, nil), 15)
	require.Len(t, of, 2, "the returned map is a copy")
	require.False(t, table.Has("g"))
	require.EqualValues(t, 15, table.Last("g"), "a reader must wait for the tombstone")
	table.Forget(15)
	require.EqualValues(t, 15, table.Last("g"))
	table.Forget(16)
	require.EqualValues(t, -1, table.Last("g"))
	groups, commits := table.Size()
	require.Equal(t, []int{1, 1}, []int{groups, commits})
	table.Take(record("none", a, nil), 17)
	require.EqualValues(t, -1, table.Last("none"))
}

// groupMetadata returns the metadata of a group of consumers with one member, which subscribes to "read".
func groupMetadata(state consumergroup.State, since time.Time) *consumergroup.Metadata {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"read"}}
	f := &consumergroup.Metadata{State: state, Generation: 1, ProtocolType: "consumer", Protocol: "range", Since: since.UnixMilli()}
	if state != consumergroup.Empty {
		f.Members = []consumergroup.Member{{ID: "a", Protocols: []consumergroup.Protocol{{Name: "range", Metadata: string(subscription.AppendTo(nil))}}}}
	}
	return f
}

// Offsets expire as KIP-211 specifies.
func TestExpiry(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	day, week := 24*time.Hour, 7*24*time.Hour
	other := groupMetadata(consumergroup.Stable, start)
	other.ProtocolType = "connect"
	unread := groupMetadata(consumergroup.Stable, start)
	unread.Members[0].Protocols[0].Metadata = "\x00"
	for _, c := range []struct {
		name    string
		facts   *consumergroup.Metadata
		topic   string
		expires int64
		after   time.Duration
		gone    bool
	}{
		{"simple consumer, within retention", nil, "read", -1, week - 1, false},
		{"simple consumer, past retention", nil, "read", -1, week, true},
		{"empty group, retention counts from when it became empty", groupMetadata(consumergroup.Empty, start.Add(day)), "read", -1, week, false},
		{"empty group, past retention", groupMetadata(consumergroup.Empty, start.Add(day)), "read", -1, week + day, true},
		{"offset reset long after the group became empty", groupMetadata(consumergroup.Empty, start.Add(-week)), "read", -1, 0, true},
		{"empty group without a timestamp", groupMetadata(consumergroup.Empty, time.UnixMilli(0)), "read", -1, week - 1, false},
		{"group that never had members", &consumergroup.Metadata{State: consumergroup.Empty, Since: start.Add(day).UnixMilli()}, "read", -1, week, true},
		{"subscribed topic", groupMetadata(consumergroup.Stable, start), "read", -1, 10 * week, false},
		{"unsubscribed topic, past retention", groupMetadata(consumergroup.Stable, start), "left", -1, week, true},
		{"unsubscribed topic, within retention", groupMetadata(consumergroup.Stable, start), "left", -1, week - 1, false},
		{"between generations", groupMetadata(consumergroup.PreparingRebalance, start), "left", -1, 10 * week, false},
		{"members of another protocol type", other, "left", -1, 10 * week, false},
		{"unreadable subscription", unread, "left", -1, 10 * week, false},
		{"explicit expiry time, not reached", nil, "read", day.Milliseconds(), day - 1, false},
		{"explicit expiry time, reached", nil, "read", day.Milliseconds(), day, true},
		{"deleted topic", groupMetadata(consumergroup.Stable, start), "deleted", -1, 0, true},
		{"recreated topic", groupMetadata(consumergroup.Stable, start), "anew", -1, 0, true},
	} {
		var table offsets.Table
		p := metadata.TopicPartition{Topic: c.topic, Partition: 1}
		commit := offsets.Commit{Offset: 5, At: start.UnixMilli(), Expires: -1, TopicID: metadata.UUID{1}}
		if c.expires >= 0 {
			commit.Expires = start.UnixMilli() + c.expires
		}
		table.Take(record("g", p, &commit), 1)
		age := offsets.ExpiryCriteria{Now: start.Add(c.after), Retention: week, Topic: func(name string) (metadata.UUID, bool) {
			return map[string]metadata.UUID{"read": {1}, "left": {1}, "anew": {2}}[name], name != "deleted"
		}}
		require.Equal(t, c.gone, len(table.Expired("g", c.facts, age)) == 1, "a commit %s", c.name)
	}
	var table offsets.Table
	require.Empty(t, table.Expired("g", nil, offsets.ExpiryCriteria{}))
}

func BenchmarkTake(b *testing.B) {
	var table offsets.Table
	places := make([]metadata.TopicPartition, 64)
	for i := range places {
		places[i] = metadata.TopicPartition{Topic: "t", Partition: int32(i)}
	}
	c := &offsets.Commit{Offset: 1}
	for i := 0; b.Loop(); i++ {
		table.Take(record("g", places[i%64], c), int64(i))
	}
}

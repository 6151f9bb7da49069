package coordinator

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/metadata"
)

// raftBytesPerJoin returns the mean size of the Raft entries for one of five joins to a Stable consumer group, with as
// many partitions as members. It is the worst case: each member's step is an entry of its own.
func raftBytesPerJoin(t *testing.T, members int) int {
	config, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	im := metadata.NewImage("").Apply(1, []metadata.Delta{
		metadata.TopicCreated{Topic: metadata.Topic{ID: metadata.UUID{1}, Name: "orders", Partitions: make([]metadata.Partition, members)}},
	})
	now := time.Now()
	m := &groupRunner{id: "billing"}
	m.group, _ = consumergroup.Rebuild(m.id, consumergroup.Config{}, nil, 0, now)
	m.group.Observe(consumergroup.Cluster{Image: im, Config: config.Group(im, m.id)})
	bytes := 0
	beat := func(id string) {
		h := consumergroup.MemberHeartbeat{Type: consumergroup.ConsumerGroup, MemberID: id, Topics: []string{"orders"}, Owned: []metadata.TopicIDPartition{}}
		f, _ := m.group.Facts()
		if member, ok := f.Member(id); ok {
			h.Epoch = member.ServerSide.Epoch
			for _, p := range member.ServerSide.Assigned {
				h.Owned = append(h.Owned, p.TopicIDPartition)
			}
		}
		h.RebalanceTimeout = time.Minute
		if changes := m.group.Handle(h, now).Propose; changes != nil {
			c := m.proposal(im, changes).command
			bytes += len(state.EncodeCommand(c))
			im = im.Apply(im.Offset()+1, []metadata.Delta{metadata.GroupChanged{ID: c.ID, Whole: c.Whole, Facts: c.Facts}})
			m.group.Committed(im.Offset(), now)
		}
	}
	const joins = 5
	for n := range members + joins {
		beat(fmt.Sprintf("member-%015d", n))
		for f, _ := m.group.Facts(); n >= members-1 && f.State != consumergroup.Stable; f, _ = m.group.Facts() {
			for _, member := range f.Members {
				beat(member.ID)
			}
		}
		if n == members-1 {
			bytes = 0
		}
	}
	return bytes / joins
}

func TestConsumerGroup_RaftBytesOfAJoinGrowLinearly(t *testing.T) {
	large := testmain.Amount(400, 1000)
	perMember := func(members int) int { return raftBytesPerJoin(t, members) / members }
	few, many := perMember(100), perMember(large)
	t.Logf("bytes per join and member: %d with 100 members, %d with %d", few, many, large)
	require.Less(t, many, few*3/2)
}

// bytesForEventsOfAJoin returns how much a node allocates for the events of one more member of a consumer group.
func bytesForEventsOfAJoin(t *testing.T, members int) int {
	member := func(n int) consumergroup.Member {
		return consumergroup.Member{ID: fmt.Sprint("member-", n), ClientHost: "/client-ann", ServerSide: &consumergroup.ServerSideMember{}}
	}
	group := &consumergroup.Metadata{Type: consumergroup.ConsumerGroup}
	for n := range members {
		group.Members = append(group.Members, member(n))
	}
	var source groupEventSource
	im := metadata.NewImage("")
	commit := func(whole bool, records ...consumergroup.Record) []event.Event {
		deltas := []metadata.Delta{metadata.GroupChanged{ID: "billing", Whole: whole, Facts: consumergroup.AppendRecords(nil, records)}}
		before := im
		im = im.Apply(im.Offset()+1, deltas)
		return source.events(before, im.Offset(), deltas)
	}
	commit(true, consumergroup.SnapshotRecords(group)...)
	const joins = 100
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range joins {
		guest := member(members)
		joined := commit(false, consumergroup.MemberStored{Member: guest}, consumergroup.EpochRaised{Epoch: 1, Member: guest.ID})
		left := commit(false, consumergroup.MembersRemoved{Members: []string{guest.ID}}, consumergroup.EpochRaised{Epoch: 2, Member: guest.ID})
		require.Equal(t, event.GroupMemberJoined, joined[0].Kind)
		require.Equal(t, []any{"ann", "ann", "ann"}, []any{joined[0].Data["link"], left[0].Data["link"], left[1].Data["link"]})
	}
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc-before.TotalAlloc) / joins
}

func TestConsumerGroup_EventsOfAJoinDoNotCopyTheGroup(t *testing.T) {
	require.Less(t, bytesForEventsOfAJoin(t, 1000), 2*bytesForEventsOfAJoin(t, 100))
}

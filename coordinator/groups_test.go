package coordinator

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// withGroupBrokers starts three nodes and two brokers, and runs a test. The first broker in bs leads
// __consumer_offsets.
func withGroupBrokers(t *testing.T, test func(r *testQuorum, bs []*relayingBroker), kv ...string) {
	withGroupBrokersOn(t, 3, test, kv...)
}

func withGroupBrokersOn(t *testing.T, nodes int32, test func(r *testQuorum, bs []*relayingBroker), kv ...string) {
	withQuorum(t, nodes, func(t *testing.T, r *testQuorum) {
		r.config.GroupInitialDelay = 3 * time.Second
		r.startAll()
		var bs []*relayingBroker
		for _, b := range r.startUnfenced(1, 2) {
			bs = append(bs, b.relaying())
			defer bs[len(bs)-1].c.close()
		}
		bs[0].create(offsetsTopic(2))
		r.eventually(func() bool {
			p := bs[0].image.Load().TopicByName(metadata.OffsetsTopic)
			return p != nil && bs[1].image.Load().TopicByName(metadata.OffsetsTopic) != nil
		})
		if leader := r.offsetsLeader(); leader != 1 {
			bs[0], bs[1] = bs[1], bs[0]
		}
		test(r, bs)
	}, kv...)
}

func (q *testQuorum) offsetsLeader() int32 {
	return q.active().Image().TopicByName(metadata.OffsetsTopic).Partitions[0].Leader
}

func (q *testQuorum) groupMetadata(id string) *consumergroup.Metadata {
	g, _ := q.active().Image().Group(id)
	groupMetadata, err := consumergroup.MetadataOf(g)
	require.NoError(q.t, err)
	return groupMetadata
}

// formStableGroup makes new members join and sync.
func formStableGroup(b *relayingBroker, group string, ids ...string) []*groupMember {
	var members []*groupMember
	for _, id := range ids {
		members = append(members, b.member(group, id))
	}
	requireAll((*groupMember).join, members...)
	requireAll((*groupMember).sync, members...)
	return members
}

func TestTwoMembersJoinAndSync(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		for _, m := range ms {
			require.EqualValues(t, 1, m.generation)
			require.Equal(t, "for "+m.newID, m.assigned)
			require.NoError(t, m.heartbeat())
		}
		f := r.groupMetadata("billing")
		require.Equal(t, consumergroup.Stable, f.State)
		require.Len(t, f.Members, 2)
		require.Equal(t, "/10.0.0.1", f.Members[0].ClientHost)
		require.Equal(t, "client", f.Members[0].ClientID)
		require.Len(t, r.eventsOfKind(event.GroupMemberJoined), 2)
		r.requireCauses(event.GroupStable, event.GroupGeneration, event.GroupRebalancing)

		silent := time.Now()
		for range 8 {
			time.Sleep(time.Second)
			if err := ms[1].heartbeat(); err != nil {
				require.ErrorIs(t, err, metadata.ErrRebalanceInProgress)
				break
			}
		}
		expired := r.eventsOfKind(event.GroupMemberExpired)
		require.Len(t, expired, 1)
		require.InDelta(t, 6, expired[0].Time.Sub(silent).Seconds(), 0.3, "a session, and up to a heartbeat of the broker")
		r.requireCauses(event.GroupRebalancing, event.GroupMemberExpired)
		require.NoError(t, ms[1].join())
		require.EqualValues(t, 2, ms[1].generation)
		require.Equal(t, []string{"b-1"}, ms[1].members)
		require.NoError(t, ms[1].sync())
		require.NoError(t, ms[1].leave())
		require.Equal(t, consumergroup.Empty, r.groupMetadata("billing").State)
		require.Len(t, r.eventsOfKind(event.GroupMemberLeft), 1)
		r.requireConverged()
	})
}

// After a failover the group continues in the same generation. A member that died meanwhile is
// removed when its session ends.
func TestGroupsSurviveTheActiveCoordinator(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1", "c-1")
		for round := range 3 {
			old := r.active().cfg.ID
			r.kill(old)
			for _, m := range ms {
				require.NoError(t, m.heartbeat(), "round %d", round)
			}
			r.start(old)
			time.Sleep(2 * time.Second)
		}
		require.Len(t, r.eventsOfKind(event.GroupRebalancing), 1, "of the empty group")
		for _, m := range ms {
			require.NoError(t, m.heartbeat())
		}
		formStableGroup(bs[0], "shipping", "d-1") // no member sends anything for this group any more
		r.kill(r.active().cfg.ID)
		r.active()
		took := time.Now()
		for time.Since(took) < 7*time.Second {
			_, _ = ms[0].heartbeat(), ms[1].heartbeat() // eventually they get REBALANCE_IN_PROGRESS
			time.Sleep(500 * time.Millisecond)
		}
		var expired []any
		for _, e := range r.eventsOfKind(event.GroupMemberExpired) {
			expired = append(expired, e.Data["member"])
		}
		require.ElementsMatch(t, []any{"c-1", "d-1"}, expired)
		requireAll((*groupMember).join, ms[:2]...)
		require.EqualValues(t, 2, ms[0].generation)
	})
}

// The active coordinator dies while members have to rejoin. The group coordinator retries the waiting requests, and
// the rebalance continues. No orphaned member remains.
func TestARebalanceSurvivesTheActiveCoordinator(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		late := bs[0].member("billing", "c-1")
		joined := make(chan error, 1)
		go func() { joined <- late.join() }()
		synctest.Wait()
		require.ErrorIs(t, ms[0].heartbeat(), metadata.ErrRebalanceInProgress)
		r.kill(r.active().cfg.ID)
		r.active()
		require.ErrorIs(t, ms[0].heartbeat(), metadata.ErrRebalanceInProgress)
		requireAll((*groupMember).join, ms...)
		err := <-joined
		if err != nil {
			// The id came from a node that is gone, or the member came after the others.
			require.ErrorIs(t, err, metadata.ErrUnknownMemberID)
			late.id = ""
			go func() { joined <- late.join() }()
			synctest.Wait()
			requireAll((*groupMember).join, ms...)
			require.NoError(t, <-joined)
		}
		requireAll((*groupMember).join, append(ms, late)...)
		requireAll((*groupMember).sync, append(ms, late)...)
		require.Len(t, r.groupMetadata("billing").Members, 3)
	})
}

// A node that is partitioned from the others serves no group requests. Its waiting requests fail, so that the broker
// retries them on another node.
func TestDeposedNode_FailsWaitingGroupRequests(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		formStableGroup(bs[0], "billing", "a-1")
		old := r.active()
		a := old.active.Load()
		answers := make(chan consumergroup.Response, 2)
		relay, _, err := wire.RelayOf(bs[0].envelope(kmsg.NewPtrHeartbeatRequest(), ""))
		require.NoError(t, err)
		ask := func(make func(consumergroup.Token) consumergroup.Request) {
			go func() { answers <- a.groups.dispatch(r.t.Context(), "billing", relay, make) }()
			synctest.Wait()
		}
		ask(func(to consumergroup.Token) consumergroup.Request { // waits for the other members to rejoin
			return consumergroup.Join{Token: to, NewMemberID: "b-1", SessionTimeout: 6 * time.Second, RebalanceTimeout: time.Minute,
				ProtocolType: "consumer", Protocols: []consumergroup.Protocol{{Name: "range"}}}
		})
		var others []string
		for id := range r.nodes {
			if id != old.cfg.ID {
				others = append(others, event.CoordinatorNode(id))
			}
		}
		heal := r.net.Cut([]string{old.name}, others)
		ask(func(to consumergroup.Token) consumergroup.Request { // is proposed but never committed
			return consumergroup.Leave{Token: to, Members: []consumergroup.LeavingMember{{MemberID: "a-1"}}}
		})
		for range 2 {
			require.ErrorIs(t, (<-answers).Err, metadata.ErrNotCoordinator)
		}
		resp := a.handleRelayed(r.t.Context(), bs[0].envelope(kmsg.NewPtrHeartbeatRequest(), ""), relay).(*kmsg.EnvelopeResponse)
		require.ErrorIs(t, wire.Err(resp.ErrorCode), metadata.ErrNotController)
		r.activeOtherThan(old.cfg.ID) // if healed earlier, the node might lead again and commit the proposal after all
		heal()
		require.Equal(t, consumergroup.PreparingRebalance, r.groupMetadata("billing").State)
		require.Len(t, r.groupMetadata("billing").Members, 1, "no member has left")
		r.requireConverged()
	})
}

// When a connection breaks, its waiting requests are cancelled. Their responses may still reach the broker, so they
// must not claim that it is no longer the group coordinator.
func TestARelayWhoseConnectionHasBroken(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		env := bs[0].envelope(kmsg.NewPtrHeartbeatRequest(), "")
		relay, _, err := wire.RelayOf(env)
		require.NoError(t, err)
		broken, breaks := context.WithCancel(r.t.Context())
		breaks()
		resp := r.active().active.Load().handleRelayed(broken, env, relay).(*kmsg.EnvelopeResponse)
		require.ErrorIs(t, wire.Err(resp.ErrorCode), metadata.ErrNotController)
	})
}

// Another command has changed the group. A decision that is based on the older state is not committed, and the runner
// is rebuilt from the committed metadata.
func TestALostCompareAndSetRebuildsTheGroup(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		n := r.active()
		g, _ := n.Image().Group("billing")
		change := state.ChangeGroup{ID: "billing", Presumes: g.Offset,
			Facts: consumergroup.AppendRecords(nil, []consumergroup.Record{consumergroup.MembersRemoved{Members: []string{"b-1"}, Leader: "a-1"}})}
		_, err := n.propose(n.active.Load().ctx, change)
		require.NoError(t, err)
		require.ErrorIs(t, ms[0].leave(), metadata.ErrNotCoordinator)
		require.Len(t, r.groupMetadata("billing").Members, 1)
		require.ErrorIs(t, ms[1].heartbeat(), metadata.ErrUnknownMemberID)
		require.NoError(t, ms[0].heartbeat())
	})
}

func TestSilentBroker_PostponesGroupDeadlines(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		time.Sleep(time.Second)
		bs[0].gate.Pause()
		time.Sleep(20 * time.Second)
		require.Empty(t, r.eventsOfKind(event.GroupMemberExpired))
		bs[0].gate.Resume()
		time.Sleep(time.Second)
		require.Empty(t, r.eventsOfKind(event.GroupMemberExpired), "the broker's pause does not count against its members")
		require.NoError(t, ms[0].heartbeat())
		time.Sleep(4500 * time.Millisecond)
		expired := r.eventsOfKind(event.GroupMemberExpired)
		require.Len(t, expired, 1, "sessions expire again after the pause")
		require.Equal(t, "b-1", expired[0].Data["member"])
	}, "broker.session.timeout.ms", "60000")
}

// The group coordinator dies, and the members' session timeouts are shorter than the broker's.
func TestGroupsMoveWithTheirBroker(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		stale := bs[0].envelope(kmsg.NewPtrHeartbeatRequest(), "")
		bs[0].powerOff()
		r.eventually(func() bool { return r.offsetsLeader() == bs[1].id })
		require.Empty(t, r.eventsOfKind(event.GroupMemberExpired))
		for _, m := range ms {
			m.b = bs[1]
			time.Sleep(2500 * time.Millisecond)
			require.NoError(t, m.heartbeat(), "the move restarted the session timeout")
		}
		require.EqualValues(t, 1, r.groupMetadata("billing").Generation)

		// Requests that the old broker still relays do not count, and neither do those of the new
		// broker in another epoch.
		for _, broker := range []int32{bs[0].id, bs[1].id} {
			relay, _, err := wire.RelayOf(stale)
			require.NoError(t, err)
			relay.Broker = broker
			a := r.active().active.Load().groups.dispatch(r.t.Context(), "billing", relay, func(to consumergroup.Token) consumergroup.Request {
				return consumergroup.Heartbeat{Token: to, MemberID: "a-1", Generation: 1}
			})
			require.ErrorIs(t, a.Err, metadata.ErrNotCoordinator, "broker %d in epoch %d", relay.Broker, relay.LeaderEpoch)
		}
	}, "broker.session.timeout.ms", "9000")
}

func TestEveryVersionOfAMembersRequests(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		for version := range int16(10) {
			m := bs[0].member(fmt.Sprint("group-", version), "a-1")
			m.version = version
			require.NoError(t, m.join(), version)
			require.NoError(t, m.sync(), version)
			require.Equal(t, "for a-1", m.assigned)
			require.NoError(t, m.heartbeat())
			require.NoError(t, m.leave())
			require.ErrorIs(t, m.leave(), metadata.ErrUnknownMemberID)
		}
		synctest.Wait()
		require.Empty(t, r.active().active.Load().groups.runners, "empty groups have no runner")
	})
}

func TestManyGroups(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		var ms []*groupMember
		for i := range 200 {
			ms = append(ms, bs[0].member(fmt.Sprint("group-", i), "a-1"))
		}
		requireAll((*groupMember).join, ms...)
		requireAll((*groupMember).sync, ms...)
		r.kill(r.active().cfg.ID)
		requireAll((*groupMember).heartbeat, ms...)
		require.Empty(t, r.eventsOfKind(event.GroupMemberExpired))
		time.Sleep(8 * time.Second)
		require.Len(t, r.eventsOfKind(event.GroupMemberExpired), len(ms))
		r.requireConverged()
	})
}

// The only node is paused. It could not receive heartbeats meanwhile, so no member expires.
func TestPausedCoordinator_ExpiresNoMember(t *testing.T) {
	withGroupBrokersOn(t, 1, func(r *testQuorum, bs []*relayingBroker) {
		ms := formStableGroup(bs[0], "billing", "a-1", "b-1")
		r.gates[1].Pause()
		time.Sleep(20 * time.Second)
		r.gates[1].Resume()
		time.Sleep(time.Second)
		require.Empty(t, r.eventsOfKind(event.GroupMemberExpired))
		require.NoError(t, ms[0].heartbeat())
		require.NoError(t, ms[1].heartbeat())
	})
}

// A join that would make the group too large is rejected before it reaches Raft, and has no effect on later members.
func TestAGroupThatIsTooLargeIsRefused(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		req := kmsg.NewPtrJoinGroupRequest()
		req.Version, req.Group, req.SessionTimeoutMillis, req.RebalanceTimeoutMillis, req.ProtocolType = 3, "billing", 6000, 6000, "consumer"
		req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: make([]byte, metadata.MaxGroupRecordBytes+1)}}
		resp := bs[0].relay(bs[0].ctx, req, "large").(*kmsg.JoinGroupResponse)
		require.ErrorIs(t, wire.Err(resp.ErrorCode), metadata.ErrGroupMaxSizeReached)
		st := r.active().store
		last, _ := st.LastIndex()
		for i := uint64(1); i <= last; i++ {
			var l raft.Log
			require.NoError(t, st.GetLog(i, &l))
			require.Less(t, len(l.Data), metadata.MaxGroupRecordBytes)
		}
		ms := formStableGroup(bs[0], "billing", "a-1")
		require.Len(t, r.groupMetadata("billing").Members, 1)
		require.NoError(t, ms[0].leave())
	})
}

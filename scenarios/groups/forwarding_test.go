package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
)

// The group coordinator loses its leadership while it forwards a member's rejoin. The member joins through the new
// coordinator, and is consuming when the old join arrives. The old join must not start a rebalance, because the member
// has not given up its partitions and would only learn that its generation has ended.
func TestAJoinThatADeposedBrokerRelays(t *testing.T) {
	withAndWithoutGuard(t, guard.RelayedByLeader, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.rebalance, b.rebalance = time.Minute, time.Minute
		a.joinAndCommit(s.home, 5)
		release := s.holdForwarded(s.home)
		before := *a
		late := before.startJoin(s.home)
		time.Sleep(10 * time.Millisecond)
		s.elect()
		require.ErrorIs(s.t, <-late, kerr.NotCoordinator)
		require.EqualValues(s.t, 5, b.awaitCommitted(s.next))
		s.addMember(s.next, a, b)
		s.removeGuard()
		release()
		time.Sleep(10 * time.Millisecond)
		if errors := [2]error{b.heartbeat(s.next), a.commit(s.next, a.generation, 7)}; errors != [2]error{} {
			rejoined := b.join(s.next)
			return fmt.Sprintf("b's heartbeat in generation %d ends with %v, and its join with %v; a, who never was told to rejoin, commits what it did: %v",
				a.generation, errors[0], rejoined, a.commit(s.next, a.generation, 7))
		}
		return ""
	})
}

// The group coordinator forwards a join. In the metadata log, the entry that forms the generation follows one that moves
// the group to another broker. The new coordinator has applied only the first entry, so it still accepts commits from
// the previous generation. The old coordinator, which has applied both, must therefore not deliver the JoinGroup
// response.
func TestDeposedCoordinator_WithholdsJoinResponse(t *testing.T) {
	withAndWithoutGuard(t, guard.LeadsBeforeResponse, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.rebalance = time.Minute
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		joined := b.startJoin(s.home)
		time.Sleep(10 * time.Millisecond)
		for _, n := range s.c.Coordinator().Nodes() {
			n.Disk().Slow(0, 50*time.Millisecond)
		}
		// The metadata fetch in flight delivers the first entry, and the next fetch is held.
		defer s.intercept(s.next, kmsg.Fetch, brokersim.HoldRequest).Heal()
		elected := s.startElection()
		time.Sleep(20 * time.Millisecond)
		again := *a
		_ = again.startJoin(s.home) // as another thread of a
		err := <-joined
		require.NoError(s.t, <-elected)
		began := b.awaitCommitted(s.next)
		late := retry(func() error { return a.commit(s.next, 1, 7) })
		if err == nil {
			return fmt.Sprintf("b hears of generation %d and finds %d committed; then a commit of generation 1 ends with %v, and makes it %d", b.generation, began, late, b.awaitCommitted(s.next))
		}
		require.ErrorIs(s.t, err, kerr.NotCoordinator)
		require.NoError(s.t, late, "nobody has heard of another generation")
		return ""
	})
}

// The group coordinator forwards a request that is just below socket.request.max.bytes. Wrapped in an Envelope, the
// request exceeds that limit, and must still be accepted.
func TestTheLongestRequestIsRelayed(t *testing.T) {
	const longest = 64 << 10
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.BrokerConfig(fmt.Sprint("socket.request.max.bytes=", longest)))
		req := kmsg.NewPtrJoinGroupRequest()
		req.Version, req.Group, req.ProtocolType = 9, "billing", "consumer"
		req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 10_000, 10_000
		req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: make([]byte, longest-100)}}
		resp, err := s.rawClient().request(s.home, req)
		require.NoError(t, err)
		require.ErrorIs(t, kerr.ErrorForCode(resp.(*kmsg.JoinGroupResponse).ErrorCode), kerr.MemberIDRequired)
	})
}

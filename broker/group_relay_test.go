package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// killCoordinators kills every coordinator node. The returned function starts them again.
func (c *groupClient) killCoordinators() (back func()) {
	for _, n := range c.c.coordinators {
		c.c.kill(n)
	}
	return func() {
		for id := range c.c.coordinators {
			c.c.startCoordinator(id, false)
		}
	}
}

// While no coordinator is reachable, a request that needs a decision waits as long as its client does, except for
// DeleteGroups, which times out. Requests that need only the existing state still succeed.
func TestGroupRequestsWaitOnlyIfTheyNeedTheCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newGroupClient(t)
		member, generation := q.stable("billing")
		gone, _ := q.stable("shipping")
		q.leave("shipping", gone)
		at, apart, elsewhere := q.coordinatorClient("billing"), q.newCoordinatorClient("billing"), q.coordinatorClient("shipping")
		back := q.killCoordinators()

		end := kmsg.NewPtrDeleteGroupsRequest()
		end.Version, end.Groups = 2, []string{"shipping"}
		began := time.Now()
		deleted := mustRequest[*kmsg.DeleteGroupsResponse](t, elsewhere, end).Groups[0]
		q.requireCode(kerr.CoordinatorNotAvailable, deleted.ErrorCode)
		require.Equal(t, 5*time.Second, time.Since(began))

		describe := kmsg.NewPtrDescribeGroupsRequest()
		describe.Version, describe.Groups = 5, []string{"billing"}
		described := mustRequest[*kmsg.DescribeGroupsResponse](t, at, describe).Groups[0]
		q.requireCode(nil, described.ErrorCode)
		require.Equal(t, "Stable", described.State)
		require.Equal(t, member, described.Members[0].MemberID)

		beat := kmsg.NewPtrHeartbeatRequest()
		beat.Version, beat.Group, beat.MemberID, beat.Generation = 3, "billing", member, generation
		q.requireCode(nil, mustRequest[*kmsg.HeartbeatResponse](t, at, beat).ErrorCode)
		beat.Generation++
		q.requireCode(kerr.IllegalGeneration, mustRequest[*kmsg.HeartbeatResponse](t, at, beat).ErrorCode)

		joined := requestAsync[*kmsg.JoinGroupResponse](apart, joinRequest(5, "billing", member))
		time.Sleep(20 * time.Second)
		select {
		case resp := <-joined:
			t.Fatalf("a join got the response %v although no coordinator is running", resp)
		default:
		}
		back()
		resp := <-joined
		q.requireCode(nil, resp.ErrorCode)
		require.Equal(t, generation+1, resp.Generation)
	})
}

package groups

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
)

// A group coordinator forwards a request to the active coordinator again if it gets no response. In these tests both
// copies arrive. The duplicate must change nothing, and must get the same response as the original.

// duplicateFaults are the faults that duplicate the requests that a broker forwards while meanwhile runs: the response
// is lost, or the node that executed the request dies before it responds.
var duplicateFaults = map[string]func(s *groupScenario, meanwhile func()){
	"the response is lost": func(s *groupScenario, meanwhile func()) {
		found := s.dropResponses(s.home)
		meanwhile()
		found()
	},
	"the active coordinator dies": func(s *groupScenario, meanwhile func()) {
		held := s.intercept(s.home, kmsg.Envelope, brokersim.HoldResponse)
		meanwhile()
		require.NoError(s.t, s.c.Coordinator().Active().Kill())
		held.Heal()
	},
}

func TestALeaveThatIsSentAgain(t *testing.T) {
	for why, duplicate := range duplicateFaults {
		for _, version := range []int16{2, 5} {
			t.Run(fmt.Sprintf("%s, version %d", why, version), func(t *testing.T) {
				brokertest.Virtual(t, func(t *testing.T) {
					s := newGroupScenario(t)
					known := kversion.Stable()
					known.SetMaxKeyVersion(kmsg.LeaveGroup.Int16(), version)
					a := s.rawClient(kgo.MaxVersions(known))
					require.NoError(t, retry(func() error { return a.join(s.home) }))
					var left <-chan error
					duplicate(s, func() {
						left = a.startLeave(s.home)
						s.c.Must(brokersim.GroupEmpty("billing"))
					})
					require.NoError(t, <-left)
					require.ErrorContains(t, a.leave(s.home), "UNKNOWN_MEMBER_ID", "a new LeaveGroup request finds that the member has left")
				})
			})
		}
	}
}

// An administrator removes a static member by its instance id. The member's next process joins before the duplicate
// request arrives, and must stay in the group.
func TestTheNextProcessIsNotRemoved(t *testing.T) {
	for why, duplicate := range duplicateFaults {
		t.Run(why, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t)
				name := "till"
				a, next, admin := s.rawClient(), s.rawClient(), s.rawClient()
				a.instance, next.instance, admin.instance = &name, &name, &name
				a.joinAndCommit(s.home, 5)
				var left, joined <-chan error
				duplicate(s, func() {
					left = admin.startLeave(s.home)
					s.c.Must(brokersim.GroupEmpty("billing"))
					joined = next.startJoin(s.home)
					s.c.Must(brokersim.GroupGeneration("billing", 3))
				})
				require.NoError(t, <-left)
				require.NoError(t, <-joined)
				require.EqualValues(t, 3, next.generation, "nobody has left or joined since")
				require.NoError(t, next.sync(s.home))
				require.NoError(t, next.commit(s.home, next.generation, 7))
			})
		})
	}
}

func TestASyncThatIsSentAgain(t *testing.T) {
	for why, duplicate := range duplicateFaults {
		t.Run(why, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t)
				a, b := s.rawClient(), s.rawClient()
				a.rebalance, b.rebalance = time.Minute, time.Minute // this is how long they wait for a response
				a.joinAndCommit(s.home, 5)
				joined := b.startJoin(s.home)
				time.Sleep(10 * time.Millisecond)
				require.NoError(t, a.join(s.home))
				require.NoError(t, <-joined)
				var synced [2]<-chan error
				duplicate(s, func() {
					synced = [2]<-chan error{a.startSync(s.home), b.startSync(s.home)}
					s.c.Must(brokersim.GroupStable("billing", 2))
				})
				require.NoError(t, <-synced[0])
				require.NoError(t, <-synced[1])
				for _, m := range []*rawClient{a, b} {
					require.NoError(t, m.commit(s.home, m.generation, 6))
				}
			})
		})
	}
}

// A group may have formed again when the duplicate DeleteGroups request arrives. The new group stays, and the request
// still reports that the old one was deleted.
func TestADeletionThatIsSentAgain(t *testing.T) {
	for why, duplicate := range duplicateFaults {
		for _, again := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, formed again: %v", why, again), func(t *testing.T) {
				brokertest.Virtual(t, func(t *testing.T) {
					s := newGroupScenario(t)
					name := "till"
					a, next := s.rawClient(), s.rawClient()
					next.instance = &name // a static member joins with its first request
					a.joinAndCommit(s.home, 5)
					require.NoError(t, a.leave(s.home))
					deleted, joined := make(chan error, 1), make(<-chan error)
					duplicate(s, func() {
						go func() {
							answers, err := kadm.NewClient(s.admin).DeleteGroups(t.Context(), "billing")
							deleted <- errors.Join(err, answers.Error())
						}()
						s.c.Must(brokersim.GroupGone("billing"))
						if again {
							synctest.Wait() // an immediate join would get a retriable error, and that response would be held
							joined = next.startJoin(s.home)
							s.c.Must(brokersim.GroupGeneration("billing", 1))
						}
					})
					require.NoError(t, <-deleted)
					if again {
						require.NoError(t, <-joined)
						require.NoError(t, next.sync(s.home))
						require.NoError(t, next.commit(s.home, 1, 7))
					}
				})
			})
		}
	}
}

// A static member is restarted. The first process's forwarded join is delayed, and reaches a node that has meanwhile
// become the active coordinator again. It must not replace the second process.
func TestAStaticJoinThatComesLate(t *testing.T) {
	withAndWithoutGuard(t, guard.OneMember, func(s *groupScenario) string {
		name := "till"
		a, next := s.rawClient(), s.rawClient()
		a.instance, next.instance = &name, &name
		require.EqualValues(s.t, -1, next.awaitCommitted(s.home), "its broker is ready")
		first := s.c.Coordinator().Active()
		late := s.c.Net().Intercept([]brokersim.End{brokersim.B(s.home.ID())}, []brokersim.End{brokersim.Q(first.ID())}, kmsg.Envelope.Int16(), brokersim.HoldRequest)
		joined := a.startJoin(s.home)
		time.Sleep(10 * time.Millisecond)
		alone := s.cutActive()
		require.NoError(s.t, <-joined)
		next.joinAndCommit(s.home, 5)
		alone.Heal()
		s.activate(first)
		s.removeGuard()
		late.Heal()
		time.Sleep(10 * time.Millisecond)
		if err := next.heartbeat(s.home); err != nil {
			return fmt.Sprintf("the second process of %s is told %v, and the first one is gone", name, err)
		}
		return ""
	})
}

// activate makes node the active coordinator. It lets the third node miss a metadata change, so that only node can win
// the election, and then cuts off the active one.
func (s *groupScenario) activate(node *brokersim.Node) {
	s.t.Helper()
	active := s.c.Coordinator().Active()
	var third *brokersim.Node
	for _, n := range s.c.Coordinator().Nodes() {
		if n != active && n != node {
			third = n
		}
	}
	end := func(n *brokersim.Node) []brokersim.End { return []brokersim.End{brokersim.Q(n.ID())} }
	time.Sleep(time.Second)
	lagging := s.c.Net().Cut(end(third), append(end(active), end(node)...))
	s.changeMetadata()
	s.c.Net().Cut(end(active), append(end(third), end(node)...))
	lagging.Heal()
	s.c.Must(func(now brokersim.Snapshot) (bool, string) {
		return now.Quorum.Active == node.Name(), node.Name() + " to be active"
	})
}

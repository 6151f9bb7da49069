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
	"github.com/brokersim/brokersim/internal/guard"
)

// A group's broker relays a request again when it hears no answer. These tests let both copies
// arrive: the second one must change nothing, and have the answer of the first.

// copies are the ways in which two copies arrive of what a broker relays meanwhile: the answer to the
// first one is lost, or the node that has carried it out dies before it can answer.
var copies = map[string]func(s *groupStory, meanwhile func()){
	"the answer is lost": func(s *groupStory, meanwhile func()) {
		found := s.loseAnswers(s.home)
		meanwhile()
		found()
	},
	"the active coordinator dies": func(s *groupStory, meanwhile func()) {
		held := s.intercept(s.home, kmsg.Envelope, brokersim.HoldResponse)
		meanwhile()
		require.NoError(s.t, s.c.Coordinator().Active().Kill())
		held.Heal()
	},
}

func TestALeaveThatIsSentAgain(t *testing.T) {
	for why, copied := range copies {
		for _, version := range []int16{2, 5} {
			t.Run(fmt.Sprintf("%s, version %d", why, version), func(t *testing.T) {
				brokertest.Virtual(t, func(t *testing.T) {
					s := newGroupStory(t)
					known := kversion.Stable()
					known.SetMaxKeyVersion(kmsg.LeaveGroup.Int16(), version)
					a := s.hand(kgo.MaxVersions(known))
					require.NoError(t, patiently(func() error { return a.join(s.home) }))
					var left <-chan error
					copied(s, func() {
						left = a.leaves(s.home)
						s.c.Must(brokersim.GroupEmpty("billing"))
					})
					require.NoError(t, <-left)
					require.ErrorContains(t, a.leave(s.home), "UNKNOWN_MEMBER_ID", "it asks once more, and knows that it has left")
				})
			})
		}
	}
}

// An administrator removes a static member by its name. The member's next process joins before the
// second copy arrives, and stays.
func TestTheNextProcessIsNotRemoved(t *testing.T) {
	for why, copied := range copies {
		t.Run(why, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupStory(t)
				name := "till"
				a, next, admin := s.hand(), s.hand(), s.hand()
				a.instance, next.instance, admin.instance = &name, &name, &name
				a.works(s.home, 5)
				var left, joined <-chan error
				copied(s, func() {
					left = admin.leaves(s.home)
					s.c.Must(brokersim.GroupEmpty("billing"))
					joined = next.joins(s.home)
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
	for why, copied := range copies {
		t.Run(why, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupStory(t)
				a, b := s.hand(), s.hand()
				a.rebalance, b.rebalance = time.Minute, time.Minute // for so long they wait for an answer
				a.works(s.home, 5)
				joined := b.joins(s.home)
				time.Sleep(10 * time.Millisecond)
				require.NoError(t, a.join(s.home))
				require.NoError(t, <-joined)
				var synced [2]<-chan error
				copied(s, func() {
					synced = [2]<-chan error{a.syncs(s.home), b.syncs(s.home)}
					s.c.Must(brokersim.GroupStable("billing", 2))
				})
				require.NoError(t, <-synced[0])
				require.NoError(t, <-synced[1])
				for _, m := range []*hand{a, b} {
					require.NoError(t, m.commit(s.home, m.generation, 6))
				}
			})
		})
	}
}

// The group may have formed again when the second copy arrives. It stays, and the first one has been
// deleted all the same.
func TestADeletionThatIsSentAgain(t *testing.T) {
	for why, copied := range copies {
		for _, again := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, formed again: %v", why, again), func(t *testing.T) {
				brokertest.Virtual(t, func(t *testing.T) {
					s := newGroupStory(t)
					name := "till"
					a, next := s.hand(), s.hand()
					next.instance = &name // it is a member with its first request
					a.works(s.home, 5)
					require.NoError(t, a.leave(s.home))
					deleted, joined := make(chan error, 1), make(<-chan error)
					copied(s, func() {
						go func() {
							answers, err := kadm.NewClient(s.admin).DeleteGroups(t.Context(), "billing")
							deleted <- errors.Join(err, answers.Error())
						}()
						s.c.Must(brokersim.GroupGone("billing"))
						if again {
							synctest.Wait() // a join in the very moment is told to ask again, and that answer would be held
							joined = next.joins(s.home)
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

// A static member is restarted. A node that was active before is asked for the place of the first
// process, late: it has become active again, and the second process is at work.
func TestAStaticJoinThatComesLate(t *testing.T) {
	killed(t, guard.OneMember, func(s *groupStory) string {
		name := "till"
		a, next := s.hand(), s.hand()
		a.instance, next.instance = &name, &name
		require.EqualValues(s.t, -1, next.shows(s.home), "its broker is ready")
		first := s.c.Coordinator().Active()
		late := s.c.Net().Intercept([]brokersim.End{brokersim.B(s.home.ID())}, []brokersim.End{brokersim.Q(first.ID())}, kmsg.Envelope.Int16(), brokersim.HoldRequest)
		joined := a.joins(s.home)
		time.Sleep(10 * time.Millisecond)
		alone := s.cutActive()
		require.NoError(s.t, <-joined)
		next.works(s.home, 5)
		alone.Heal()
		s.activate(first)
		s.ruleEnds()
		late.Heal()
		time.Sleep(10 * time.Millisecond)
		if err := next.heartbeat(s.home); err != nil {
			return fmt.Sprintf("the second process of %s is told %v, and the first one is gone", name, err)
		}
		return ""
	})
}

// activate makes a node the active coordinator: of the three nodes, the one that is active is cut
// off, and the third one has missed the news.
func (s *groupStory) activate(node *brokersim.Node) {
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
	ignorant := s.c.Net().Cut(end(third), append(end(active), end(node)...))
	s.news()
	s.c.Net().Cut(end(active), append(end(third), end(node)...))
	ignorant.Heal()
	s.c.Must(func(now brokersim.Snapshot) (bool, string) {
		return now.Quorum.Active == node.Name(), node.Name() + " to be active"
	})
}

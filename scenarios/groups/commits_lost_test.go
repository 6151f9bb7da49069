package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// cutOff cuts a broker off from the other brokers, so that no replication takes place in either direction.
func (s *groupScenario) cutOff(b *brokersim.Broker) *brokersim.Fault {
	var others []brokersim.End
	for _, o := range s.c.Brokers() {
		if o != b {
			others = append(others, brokersim.B(o.ID()))
		}
	}
	return s.c.Net().Cut([]brokersim.End{brokersim.B(b.ID())}, others)
}

// A commit is appended but not yet replicated when the group coordinator loses its leadership (KAFKA-20634). That broker
// truncates its log, follows the new leader and then leads again. Its high watermark passes the commit's offset, which
// now holds another record, so the commit must not be acknowledged.
func TestKAFKA20634_AckAfterTruncation(t *testing.T) {
	withAndWithoutGuard(t, guard.WaitInEpoch, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		alone := s.cutOff(s.home)
		committed := a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		s.elect()
		time.Sleep(10 * time.Millisecond)
		alone.Heal()
		s.c.Must(brokersim.FullISR())
		require.EqualValues(s.t, 5, b.awaitCommitted(s.next))
		require.NoError(s.t, s.next.Kill())
		s.c.Must(brokersim.LedBy(metadata.OffsetsTopic, 0, s.home.ID()))
		err := <-committed
		if now := b.awaitCommitted(s.home); err == nil || now != 5 {
			return fmt.Sprintf("a commit that was truncated ends with %v, and %d is committed", err, now)
		}
		return ""
	})
}

// OffsetFetch must not return a commit that only the leader has. The commit may be lost, and the committed offset would
// then go backwards.
func TestOffsetFetch_ReturnsOnlyReplicatedCommits(t *testing.T) {
	withAndWithoutGuard(t, guard.FetchCommitted, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		alone := s.cutOff(s.home)
		_ = a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		shown, err := b.committed(s.home)
		require.NoError(s.t, s.home.Kill())
		alone.Heal()
		s.c.Must(brokersim.HasLeader(metadata.OffsetsTopic, 0))
		if now := b.awaitCommitted(s.c.Leader(metadata.OffsetsTopic, 0)); err == nil && now != shown {
			return fmt.Sprintf("%d was shown as committed, and then %d", shown, now)
		}
		return ""
	})
}

// An election replaces the group coordinator, which does not learn of it. The old coordinator does not follow the new
// one, but is still in the ISR. It accepts a commit, and leads again when the new coordinator dies. That commit must not
// take effect. Therefore a new coordinator serves no requests until every in-sync replica has truncated the records that
// it does not have.
func TestACommitOfADeposedBrokerStaysLost(t *testing.T) {
	withAndWithoutGuard(t, guard.NoOpFirst, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		time.Sleep(time.Second) // until every broker knows that 5 is committed
		s.removeGuard()
		releaseMetadata := s.holdMetadata(s.home)
		s.elect()
		_ = a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		require.NoError(s.t, retry(func() error { return b.join(s.next) })) // a does not rejoin in time, and is removed
		began := b.awaitCommitted(s.next)
		s.restoreGuard()
		require.NoError(s.t, s.next.Kill())
		releaseMetadata()
		s.c.Must(brokersim.HasLeader(metadata.OffsetsTopic, 0))
		leader := s.c.Leader(metadata.OffsetsTopic, 0)
		if now := b.awaitCommitted(leader); now != began {
			return fmt.Sprintf("generation %d began at %d, and %d is committed now: by a member of generation 1, at a deposed broker", b.generation, began, now)
		}
		return ""
	}, brokersim.BrokerConfig("replica.lag.time.max.ms=3000"))
}

// A member has expired, the group is Empty, and an administrator has reset the offsets. A delayed commit from the member
// must not undo the reset. The generation check would also reject that commit, so the test removes that guard from the
// start.
func TestAResetIsNotUndone(t *testing.T) {
	withAndWithoutGuard(t, guard.MembersOnly, func(s *groupScenario) string {
		defer guard.Generation.Remove()()
		a, admin := s.rawClient(), s.rawClient()
		a.session = 2 * time.Second
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		slow := s.c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(s.home.ID())}, 8, brokersim.Delay(6*time.Second))
		late := a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		slow.Heal()
		time.Sleep(3 * time.Second)
		require.NoError(s.t, admin.commit(s.home, -1, 2))
		err := <-late
		if now := admin.awaitCommitted(s.home); err == nil || now != 2 {
			return fmt.Sprintf("an old commit ends with %v, and %d is committed, though 2 was set", err, now)
		}
		return ""
	})
}

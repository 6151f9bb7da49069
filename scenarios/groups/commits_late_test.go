package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// A member is suspended in generation 1. When it resumes and commits its offsets, another of its threads has already
// joined generation 2. The commit must be rejected.
func TestZombieMemberCommit(t *testing.T) {
	withAndWithoutGuard(t, guard.Generation, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		s.addMember(s.home, a, b)
		require.NoError(s.t, b.commit(s.home, b.generation, 9))
		err := a.commit(s.home, 1, 7)
		if now := b.awaitCommitted(s.home); err == nil || now != 9 {
			return fmt.Sprintf("a commit of generation 1 in generation %d ends with %v, and %d is committed", b.generation, err, now)
		}
		return ""
	})
}

// A commit is in progress on a slow disk while the next generation forms. A member of that generation must not read the
// previous offset and later find it overwritten by that commit.
func TestNextGenerationWaitsForACommitInProgress(t *testing.T) {
	withAndWithoutGuard(t, guard.FenceBeforeResponse, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		slow := s.home.Disk().Slow(2*time.Second, 0)
		committed := a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		joined := b.startJoin(s.home) // a does not rejoin in time, and is removed
		require.NoError(s.t, <-joined)
		began := b.awaitCommitted(s.home)
		err := <-committed
		slow.Heal()
		if now := b.awaitCommitted(s.home); now != began {
			return fmt.Sprintf("generation %d began at %d, and a commit of generation 1 that ends with %v makes it %d", b.generation, began, err, now)
		}
		return ""
	})
}

// The group coordinator lags behind the metadata log. Once a member of the next generation has joined, the coordinator
// must not accept a commit that only the previous generation's group metadata allows.
func TestCommitCheckedAgainstStaleGroupMetadata(t *testing.T) {
	withAndWithoutGuard(t, guard.ReplayBeforeResponse, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		releaseMetadata := s.holdMetadata(s.home)
		joined := b.startJoin(s.home)
		return checkLateCommits(s, a, b, joined, releaseMetadata)
	})
}

// A new process replaces a static member within the same generation. The old process must no longer be able to commit.
func TestReplacedStaticMemberCannotCommit(t *testing.T) {
	withAndWithoutGuard(t, guard.ReplayBeforeResponse, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		name := "till"
		a.instance, b.instance = &name, &name
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		releaseMetadata := s.holdMetadata(s.home)
		return checkLateCommits(s, a, b, b.startJoin(s.home), releaseMetadata)
	})
}

// checkLateCommits makes a commit once before and once after the broker catches up, and describes any violation. No
// commit from a may succeed after b has received its JoinGroup response, which implies that a's membership has ended.
func checkLateCommits(s *groupScenario, a, b *rawClient, joined <-chan error, releaseMetadata func()) string {
	heard := false
	select {
	case err := <-joined:
		require.NoError(s.t, err)
		heard = true
	case <-time.After(2 * time.Second):
	}
	before := a.commit(s.home, a.generation, 7) // allowed as long as b has no response
	if !heard {
		releaseMetadata()
		require.NoError(s.t, <-joined)
	}
	began := b.awaitCommitted(s.home)
	err := a.commit(s.home, a.generation, 8)
	if now := b.awaitCommitted(s.home); heard && before == nil || err == nil || now != began {
		return fmt.Sprintf("b is in generation %d and began at %d; commits of a's end with %v and %v, and make it %d", b.generation, began, before, err, now)
	}
	return ""
}

package coordinator

import (
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A node that starts finds no leader, and Raft hears of one in the same moment.
func TestAnOlderAnswerDoesNotMakeANodeForgetItsLeader(t *testing.T) {
	q := newQuorum(t.Context())
	var observer sync.WaitGroup
	q.follow(func() int32 {
		observer.Go(func() { q.follow(func() int32 { return 1 }) })
		for range 1000 {
			runtime.Gosched()
		}
		return noNode
	})
	observer.Wait()
	id, _ := q.leader()
	require.EqualValues(t, 1, id)
}

package coordinator

import (
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A starting node reads that there is no leader, while Raft concurrently reports a new one.
func TestQuorum_StaleReadKeepsLeader(t *testing.T) {
	q := newQuorum(t.Context())
	var observer sync.WaitGroup
	q.updateLeader(func() int32 {
		observer.Go(func() { q.updateLeader(func() int32 { return 1 }) })
		for range 1000 {
			runtime.Gosched()
		}
		return noNode
	})
	observer.Wait()
	id, _ := q.leader()
	require.EqualValues(t, 1, id)
}

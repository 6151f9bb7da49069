package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// tryOrder returns the order in which the nodes are tried.
func tryOrder(q *coordinatorTracker, now time.Time) (order []int) {
	tried := make([]bool, len(q.addrs))
	for n, _, ok := q.next(tried, now); ok; n, _, ok = q.next(tried, now) {
		tried[n] = true
		order = append(order, n)
	}
	return order
}

func TestCoordinatorTracker_TriesPresumedActiveFirst(t *testing.T) {
	now := time.Unix(100, 0)
	q := newCoordinatorTracker([]string{"a", "b", "c"})
	require.Equal(t, []int{0, 1, 2}, tryOrder(q, now))
	q.markActive(1)
	require.Equal(t, []int{1, 2, 0}, tryOrder(q, now))

	q.markUnresponsive(1, now.Add(time.Second))
	require.Equal(t, []int{2, 0, 1}, tryOrder(q, now), "a node that timed out is tried last")
	_, probation, ok := q.next([]bool{true, false, true}, now)
	require.True(t, probation && ok)
	require.Equal(t, []int{1, 2, 0}, tryOrder(q, now.Add(time.Second)))
	q.markUnresponsive(0, now.Add(time.Second))
	q.markUnresponsive(2, now.Add(time.Second))
	require.Equal(t, []int{1, 2, 0}, tryOrder(q, now), "all timed out, so the usual order applies")

	q.markActive(2)
	require.Equal(t, []int{2, 0, 1}, tryOrder(q, now))
}

func TestCoordinatorTracker_TermEndsWhenAnotherNodeIsActive(t *testing.T) {
	q := newCoordinatorTracker([]string{"a", "b"})
	_, term := q.presumedActive()
	q.markActive(0)
	require.NoError(t, term.Err(), "the same node again")
	q.markActive(1)
	require.Error(t, term.Err())
	active, term := q.presumedActive()
	require.Equal(t, 1, active)
	require.NoError(t, term.Err())
}

package consumergroup

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func TestMemberID_EncodesOrder(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	id := func(offset, number int64) string {
		return NewMemberID("till-7", metadata.NewUUID(rng), LogicalTime{offset, number})
	}
	for _, c := range []struct {
		id, other string
		before    bool
	}{
		{id(8, 1), id(8, 2), true},
		{id(8, 9), id(8, 10), true},
		{id(9, 9), id(10, 1), true},
		{id(8, 2), id(8, 2), false},
		{id(8, 2), id(8, 1), false},
		{id(10, 1), id(9, 9), false},
		{id(8, 1<<40), id(9, 0), true},
		{id(8, 1), "", false},
	} {
		require.Equal(t, c.before, madeBefore(c.id, c.other), "%s and %s", c.id, c.other)
	}
	made := LogicalTime{7, 3}
	require.Equal(t, []LogicalTime{{7, 4}, {7, 4}, {8, 0}}, []LogicalTime{made.Next(7), made.Next(6), made.Next(8)})

	// An id from an earlier version is entirely random, so it has no order.
	for range 1000 {
		old := "till-7-" + metadata.NewUUID(rng).String()
		require.False(t, madeBefore(old, id(8, 1)) || madeBefore(id(8, 1), old), old)
	}
}

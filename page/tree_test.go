package page

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

var keys = rapid.SampledFrom([]string{"a", "b", "__proto__", ""})

func trees(depth int) *rapid.Generator[tree] {
	return rapid.Custom(func(t *rapid.T) tree {
		made := tree{}
		for _, key := range rapid.SliceOfDistinct(keys, rapid.ID).Draw(t, "keys") {
			if depth > 0 && rapid.Bool().Draw(t, "deeper") {
				made[key] = trees(depth-1).Draw(t, "below")
			} else {
				made[key] = rapid.SampledFrom([]any{int64(1), int64(2), "1", []any{}, []any{int64(1)}}).Draw(t, "value")
			}
		}
		return made
	})
}

// The diff of two states turns the first into the second, even if it is applied twice.
func TestDiff_PatchTurnsBeforeIntoAfter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before, after := trees(3).Draw(t, "before"), trees(3).Draw(t, "after")
		patch := diff(before, after)
		if patch == nil {
			require.Equal(t, after, before)
		}
		merge(before, patch)
		require.Equal(t, after, before)
		merge(before, patch)
		require.Equal(t, after, before)
		require.Nil(t, diff(before, after))
	})
}

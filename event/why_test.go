package event

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Why returns one or two complete sentences for every kind of event.
func TestEveryEventHasARule(t *testing.T) {
	for _, e := range sampleEvents() {
		why := Why(e)
		require.Regexp(t, `^[A-Z].*[a-z)]\.$`, why, e.Kind)
		require.Less(t, len(why), 190, e.Kind)
		require.NotContains(t, why, "?", "data that is missing")
	}
	for kind := range narrations {
		require.Contains(t, rules, kind)
	}
	require.Empty(t, Why(Event{Kind: "of another version"}))
}

func TestWhy_DependsOnTheKindOfElection(t *testing.T) {
	elected := func(why string, unclean bool) string {
		return Why(Event{Kind: LeaderElected, Data: map[string]any{"why": why, "unclean": unclean}})
	}
	require.Contains(t, elected("first live replica in the ISR", false), "in sync")
	require.Contains(t, elected("preferred replica", false), "first in the partition's list")
	require.Contains(t, elected("from the ELR: first live replica of [2], which hold all committed records", false), "out of sync, yet")
	require.Contains(t, elected("unclean: first live replica, no eligible replica is live", true), "unclean")
}

func TestWhy_OnlyAClassicGroupHasGenerations(t *testing.T) {
	for kind := range rules {
		for _, groupType := range []string{"consumer", "share"} {
			require.NotContains(t, Why(Event{Kind: kind, Data: map[string]any{"type": groupType}}), "generation", kind)
		}
	}
}

package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
)

func TestPlainCommitsAreNotNarrated(t *testing.T) {
	step := func(kind event.Kind, commit, resumed bool) event.Event {
		return event.Event{Kind: kind, Data: map[string]any{"id": "till", "commit": commit, "resumed": resumed}}
	}
	plain := []event.Event{{Kind: event.TransactionBegun}, step(event.TransactionPrepared, true, false), step(event.TransactionEnded, true, false)}
	narrated := []event.Event{
		{Kind: event.TransactionTimedOut}, step(event.TransactionPrepared, false, false), step(event.TransactionEnded, false, false),
		{Kind: event.BrokerKilled}, step(event.TransactionPrepared, true, true), step(event.TransactionEnded, true, false),
	}
	require.Equal(t, narrated, slices.Collect(withoutPlainCommits(slices.Values(slices.Concat(plain, narrated, plain)))))
}

package logspipeline

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// In real time: without -tags synctests, kgo's autocommit can wait for a mutex and stop a virtual clock.
func TestEveryLineIsCountedOnce(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out bytes.Buffer
	outcome, err := Run(ctx, &out, brokersim.InMemoryClients())
	t.Log(out.String())
	require.NoError(t, err)
	require.Equal(t, "verdict: written=600 counted=600 wrong-totals=0", outcome.String())
	require.True(t, outcome.OK())
	for _, name := range aggregators {
		require.Regexp(t, name+` reads \[logs\.\S+ logs\.\S+\]`, out.String())
	}
	require.Regexp(t, `(?s)killed.*all 600 lines are acknowledged.*ERROR  10 of  10`, out.String())
}

func TestDuplicateLineDoesNotHideALostOne(t *testing.T) {
	written, counted := newTotals(), newTotals()
	for offset := range int64(2) {
		written.count(&kgo.Record{Topic: topics[0], Offset: offset, Value: []byte("WARN x")})
		counted.count(&kgo.Record{Topic: topics[0], Offset: 0, Value: []byte("WARN x")})
	}
	_, v := compare(written, counted)
	require.Equal(t, verdict{Written: 2, Counted: 1, Wrong: 1}, v)
	require.False(t, v.OK())
}

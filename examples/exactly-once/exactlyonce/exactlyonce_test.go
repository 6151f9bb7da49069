package exactlyonce

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

func TestOnlyATransactionPricesEachOrderOnce(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var out bytes.Buffer
	orders := testmain.Amount[int64](40, 1000)
	v, err := compare(ctx, story.NewNarrator(&out), orders, nil)
	require.NoError(t, err, out.String())
	require.Equal(t, fmt.Sprintf("verdict: orders=%d priced=%[1]d lost=0 duplicates=0", orders), v.String(), out.String())
	require.True(t, v.OK(), out.String())
	require.Regexp(t, fmt.Sprintf(`at least once  orders=%d priced=%[1]d lost=0 duplicates=[1-9]`, orders), out.String())
	require.Less(t, strings.Count(out.String(), "\n"), 130, "transactions without a fault are not narrated")

	rest, twice := out.String(), "price of "+orderKey(orders/4)
	for _, words := range []string{
		"AT LEAST ONCE", "consumers can read it immediately", "the program is killed before it commits",
		twice + "   reads it", twice + "   reads it",
		"EXACTLY ONCE", "consumers wait there", "the program is killed before it commits", "is fenced", "is aborted",
		"the leader of priced-0 is killed", "consumers wait there", "priced-0: broker",
		"the transaction coordinator is killed", "consumers wait there", "1 with an open transaction",
		twice + "   skips it", "marker: ABORT", twice + "   reads it", "marker: COMMIT",
	} {
		var found bool
		_, rest, found = strings.Cut(rest, words)
		require.True(t, found, "%q is not in its place:\n%s", words, &out)
	}
}

func TestVerdict_FailsIfEitherRunFails(t *testing.T) {
	good := tally{orders: 2, priced: 2}
	for _, bad := range []tally{{orders: 2, priced: 1}, {orders: 2, priced: 2, broken: []error{errors.New("a dirty read")}}} {
		require.False(t, verdict{good, bad}.OK())
		require.False(t, verdict{bad, good}.OK())
	}
}

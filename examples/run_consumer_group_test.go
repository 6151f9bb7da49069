package examples

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/consumer-group/consumergroup"
)

func TestConsumerGroup_EveryPartitionHasOneOwnerAfterEachStep(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		verdict, err := consumergroup.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		// kgo may give up when the group coordinator dies, because it asks randomly chosen
		// brokers for the new one only three times.
		require.Regexp(t, "^verdict: steps=11 owned-once=11 quiet=(3 generation-kept=3|2 generation-kept=2) zombies=4 refused=4$", verdict.String(), out.String())
		before, after, _ := strings.Cut(out.String(), "── the group coordinator is killed")
		require.NotContains(t, before, "rejoined the group")
		require.Equal(t, strings.Contains(verdict.String(), "quiet=2"), strings.Contains(after, "rejoined the group"), out.String())
		require.True(t, verdict.OK())
		for _, line := range []string{
			"── ann joins",
			"── bob leaves",
			"dan's previous process commits for generation 4 and is rejected: FENCED_INSTANCE_ID",
			"cay commits for generation 5 and is rejected: UNKNOWN_MEMBER_ID",
			"dan, unaware of the rebalance, commits for generation 7 and is rejected: ILLEGAL_GENERATION",
			"is active",
			"is now the group coordinator",
		} {
			require.Contains(t, out.String(), line)
		}
		require.Regexp(t, `(?m)^  classic, eager +6 of 6 +1\d{3} ms\n  classic, cooperative +1 of 6 +[23]\d\d ms\n  consumer \(KIP-848\) +1 of 6 +[2-4]\d\d ms$`, out.String())
		require.Regexp(t, `: dan replaces till-4-... as instance till-4\n`, out.String())
		require.Regexp(t, `: cay is removed: it exceeded its session timeout\n`, out.String())
		require.Regexp(t, `(?m)^  the group coordinator is killed +[89] +- +- +- +[0-5 ]+ \*? +[0-5 ]+( \*)?$`, out.String())
	})
}

package admin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

func TestGroupReset_CreatesAGroup(t *testing.T) {
	inVirtualShell(t, func(s terminal, _ *brokertest.C) {
		s.ok("produce orders a b c --remote")
		s.fails(1, "group reset billing --to 1 --remote", `a new group needs --topic, and there is no group "billing"`)
		require.Regexp(s, `orders +0 +- +1`, s.ok("group reset billing --topic orders --to 1 --dry-run"))
		require.Equal(s, "[]\n", s.ok("group list --json"))

		s.ok("groups --reset-offsets --group billing --topic orders --to-offset 1 --execute --remote")
		require.Equal(s, "b\nc\n", s.ok("consume orders -e -g billing --remote"))
		s.fails(1, "group reset biling --to 1 --remote", `did you mean "billing"`)
	})
}

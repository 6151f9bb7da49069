package admin

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// inVirtualShell runs a test against one broker with the topic "orders" of one partition.
func inVirtualShell(t *testing.T, test func(s terminal, c *brokertest.C), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{
			brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
			brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"),
		}, opts...)...)
		test(terminal{t, Env{Dial: c.Dial}, c.Addrs()}, c)
	})
}

func TestKeySeparator_SameInProduceAndConsume(t *testing.T) {
	inVirtualShell(t, func(s terminal, _ *brokertest.C) {
		for typed, means := range map[string]string{
			`\t`: "\t", `\x01`: "\x01", `\xff`: "\xff", `\001`: "\x01", `\0`: "\x00", `\u2192`: "→", "→": "→",
			`\\`: `\`, `\`: `\`, `\|`: `\|`, `\\t`: `\t`, "%v": "%v", "{": "{", `"`: `"`,
		} {
			line := fmt.Sprintf("key%svalue\n", means)
			s.ok("produce orders --remote -K "+typed, line, " \u00a0 \n")
			require.Equal(s, "key=value\n", s.ok("consume orders -o -1 -e -K ="), typed)
			require.Equal(s, line, s.ok("consume orders -o -1 -e -K "+typed), typed)
		}
		s.ok("produce orders --remote", "  \n")
		require.Equal(s, "  \n", s.ok("consume orders -o -1 -e"), "without -K, spaces are a value")
	})
}

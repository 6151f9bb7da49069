package answers

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// brokersim answers as Kafka does, but for the differences that it means to have.
func TestAnswersAreKafkas(t *testing.T) {
	kafkas, err := Read("testdata/kafka-4.1")
	require.NoError(t, err)
	var ours Answers
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Strict(), brokersim.Brokers(3), brokersim.Racks(Racks...), brokersim.BrokerConfig(Config...))
		c.Unruly("", "noted", offsetsGroup, membersGroup) // offsets are committed that nobody has read
		c.UnrulyTransactions()                            // markers are written by hand
		var err error
		ours, err = Run(t.Context(), Cluster{
			Dial: func(ctx context.Context, id int32) (net.Conn, error) { return c.Dial(ctx, "tcp", c.Broker(id).Addr()) },
			Stop: func(id int32) error { return c.Broker(id).Stop() },
		})
		require.NoError(t, ours.Write(t.ArtifactDir()))
		require.NoError(t, err)
	})
	for _, s := range subjects() {
		require.Len(t, kafkas[s.Name], len(s.Cases), "record Kafka's answers again: doc.go says how")
		for _, c := range s.Cases {
			t.Run(s.Name+"/"+c.Name, func(t *testing.T) {
				if reason, differs := differences[c.Name]; differs {
					require.NotEqual(t, kafkas.Of(s.Name, c.Name), ours.Of(s.Name, c.Name), "this is no difference any more: %s", reason)
					return
				}
				require.Equal(t, kafkas.Of(s.Name, c.Name), ours.Of(s.Name, c.Name))
			})
		}
	}
}

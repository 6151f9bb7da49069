package nodes

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Dial reaches a broker at its advertised address, even if nothing listens at that address on this machine.
func TestDialKnowsWhatIsAdvertised(t *testing.T) {
	const elsewhere = "127.0.0.9" // nothing listens there
	c := brokertest.Start(t, brokersim.Advertise(elsewhere), brokersim.Topic("orders", 1, 3))
	host, port, err := net.SplitHostPort(c.Addrs()[0])
	require.NoError(t, err)
	require.Equal(t, elsewhere, host)
	for _, addr := range []string{c.Addrs()[0], "127.0.0.1:" + port} {
		conn, err := c.Dial(t.Context(), "tcp", addr)
		require.NoError(t, err, addr)
		require.NoError(t, conn.Close())
	}
	clustertest.Produce(t, clustertest.Producer(t, c), "a")
}

// Every response contains the addresses of the listener that the client connected to.
func TestEachListenerHasItsAddresses(t *testing.T) {
	port := clustertest.FreePorts(t, 3)
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.Listen("127.0.0.1"),
		brokersim.Listener("inside", nil, "localhost"),
		brokersim.Listener("outside", []string{"127.0.0.1", "::1"}, fmt.Sprintf("localhost:%d", port)))
	require.Equal(t, c.Addrs(), c.AddrsOf("CLIENTS"))
	require.Equal(t, []string{fmt.Sprintf("localhost:%d", port), fmt.Sprintf("localhost:%d", port+1), fmt.Sprintf("localhost:%d", port+2)}, c.AddrsOf("outside"))
	require.Nil(t, c.Cluster.AddrsOf("nowhere"))

	follower := c.Followers("orders", 0)[0]
	leader := c.Leader("orders", 0).ID()
	for _, listener := range []string{"CLIENTS", "inside", "outside"} {
		t.Run(listener, func(t *testing.T) {
			want := c.AddrsOf(listener)
			client, err := kgo.NewClient(kgo.SeedBrokers(want[0])) // it dials by itself
			require.NoError(t, err)
			defer client.Close()

			known, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
			require.NoError(t, err)
			var advertised []string
			for _, b := range known.Brokers {
				advertised = append(advertised, fmt.Sprintf("%s:%d", b.Host, b.Port))
			}
			require.ElementsMatch(t, want, advertised)

			described, err := kmsg.NewPtrDescribeClusterRequest().RequestWith(t.Context(), client)
			require.NoError(t, err)
			advertised = nil
			for _, b := range described.Brokers {
				advertised = append(advertised, fmt.Sprintf("%s:%d", b.Host, b.Port))
			}
			require.ElementsMatch(t, want, advertised)

			find := kmsg.NewPtrFindCoordinatorRequest()
			find.CoordinatorKeys = []string{"billing"}
			found, err := find.RequestWith(t.Context(), client)
			require.NoError(t, err)
			require.Contains(t, want, fmt.Sprintf("%s:%d", found.Coordinators[0].Host, found.Coordinators[0].Port))

			fetch := kmsg.NewPtrFetchRequest()
			fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", TopicID: known.Topics[0].TopicID,
				Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, LastFetchedEpoch: -1}}}}
			resp, err := client.Broker(int(follower.ID())).Request(t.Context(), fetch)
			require.NoError(t, err)
			hints := resp.(*kmsg.FetchResponse).Brokers
			require.Len(t, hints, 1, "the follower says who leads")
			require.Equal(t, want[leader-1], fmt.Sprintf("%s:%d", hints[0].Host, hints[0].Port))
		})
	}
}

// A listener without explicit ports uses those after the previous listener's, and no two listeners share a port.
func TestPortsOfListeners(t *testing.T) {
	port := clustertest.FreePorts(t, 6)
	c := brokertest.Start(t, brokersim.Brokers(2), brokersim.Ports(port),
		brokersim.Listener("second", nil, "localhost"), brokersim.Listener("third", nil, "localhost"))
	require.Equal(t, []string{fmt.Sprintf("localhost:%d", port+2), fmt.Sprintf("localhost:%d", port+3)}, c.AddrsOf("second"))
	require.Equal(t, []string{fmt.Sprintf("localhost:%d", port+4), fmt.Sprintf("localhost:%d", port+5)}, c.AddrsOf("third"))

	require.NoError(t, c.Broker(1).Kill())
	_, err := c.Dial(t.Context(), "tcp", c.AddrsOf("third")[0])
	require.Error(t, err, "every port refuses connections")
	require.NoError(t, c.Broker(1).Start())
	c.Must(brokersim.FullISR())
	again, err := c.Dial(t.Context(), "tcp", c.AddrsOf("third")[0])
	require.NoError(t, err)
	require.NoError(t, again.Close())
}

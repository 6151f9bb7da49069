package nodes

import (
	"context"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestOneClientFails(t *testing.T) {
	test := func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.ZooKeeper(0))
		apiVersions := new(kmsg.RequestFormatter).AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1)
		for addr, request := range map[string][]byte{c.Addrs()[0]: apiVersions, c.ZooKeeperAddrs()[0]: []byte("ruok")} {
			dial := func(from franz.Cluster) net.Conn {
				conn, err := from.Dial(t.Context(), "tcp", addr)
				require.NoError(t, err)
				t.Cleanup(func() { conn.Close() })
				return conn
			}
			readResponse := func(conn net.Conn, limit time.Duration) error {
				conn.SetReadDeadline(time.Now().Add(limit))
				_, err := io.ReadFull(conn, make([]byte, 4))
				return err
			}
			ask := func(conn net.Conn) net.Conn { conn.Write(request); return conn }
			const moment, long = 20 * time.Millisecond, 20 * time.Second
			ann, bob := c.Client("ann"), c.Client("bob")
			require.Same(t, ann, c.Client("ann"))

			for _, inject := range []func() *brokersim.Fault{
				ann.Cut, func() *brokersim.Fault { return ann.Latency(time.Hour, 0) }, func() *brokersim.Fault { return ann.Bandwidth(1) },
			} {
				conn, fault := dial(ann), inject()
				require.ErrorIs(t, readResponse(ask(conn), moment), os.ErrDeadlineExceeded, fault)
				require.NoError(t, readResponse(ask(dial(bob)), long), fault)
				require.NoError(t, readResponse(ask(dial(c)), long), fault)
				fault.Heal()
				require.NoError(t, readResponse(conn, long), fault)
			}

			conn := dial(ann)
			c.Net().Cut([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1), brokersim.Q(1)})
			require.ErrorIs(t, readResponse(ask(conn), moment), os.ErrDeadlineExceeded, "a fault for Clients applies to a link")
			c.Heal()
			c.Broker(1).Isolate()
			require.NoError(t, readResponse(ask(dial(ann)), long), "Isolate does not cut off a link")
			c.Heal()

			hers, his := dial(ann), dial(bob)
			ann.Kill()
			require.Error(t, readResponse(ask(hers), long))
			require.NoError(t, readResponse(ask(his), long))
			next := dial(c.Client("ann"))
			_, err := ann.Dial(t.Context(), "tcp", addr)
			require.ErrorIs(t, err, net.ErrClosed)
			ann.Kill()
			require.NoError(t, readResponse(ask(next), long), "killing the old link does not affect the new one")
		}
	}
	t.Run("over TCP", test)
	t.Run("in memory", func(t *testing.T) { brokertest.Virtual(t, test) })
}

func TestLink_FailNextAppliesAndCutCoversAddedBrokers(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		ann := c.Client("ann-1")
		c.Broker(1).FailNext(kmsg.Produce.Int16(), kerr.InvalidRecord, 1)
		require.ErrorIs(t, franz.Client(t, ann).ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(), kerr.InvalidRecord)

		require.True(t, strings.HasPrefix(ann.Cut().String(), "client ann-1 cut"))
		_, err := c.AddBroker()
		require.NoError(t, err)
		began := time.Now()
		time.AfterFunc(time.Second, ann.Kill)
		_, err = ann.Dial(context.Background(), "tcp", c.Addrs()[1])
		require.ErrorIs(t, err, net.ErrClosed)
		require.Less(t, time.Since(began), 2*time.Second, "the dial hangs until the kill")
	})
}

func TestKillOfAClientIsTheCauseOfItsRemoval(t *testing.T) {
	test := func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
			brokersim.BrokerConfig("group.min.session.timeout.ms=100"))
		ann := c.Client("ann")
		life, end := context.WithCancel(t.Context())
		defer end()
		franz.Client(t, ann, kgo.WithContext(life), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"),
			kgo.SessionTimeout(time.Second), kgo.HeartbeatInterval(50*time.Millisecond))
		c.Must(brokersim.GroupStable("kitchen", 1))
		ann.Kill()
		ann.Kill()
		c.Must(brokersim.GroupEmpty("kitchen"))

		var lines []string
		var kills []uint64
		for e := range c.Events(t.Context(), 0) {
			lines = append(lines, event.Narrate(e))
			if e.Kind == event.ClientKilled {
				kills = append(kills, e.Seq)
			}
			if e.Kind == event.GroupMemberExpired {
				require.Equal(t, []uint64{e.Cause}, kills)
			}
			if e.Kind == event.GroupGeneration && len(kills) > 0 {
				break
			}
		}
		require.Regexp(t, `(?s)kitchen: ann is a member.*ann leads the group.*client ann is killed.*kitchen: ann is removed.*is over: ann `, strings.Join(lines, "\n"))
	}
	t.Run("over TCP", test)
	t.Run("in memory", func(t *testing.T) {
		clustertest.NeedVirtualClients(t)
		brokertest.Virtual(t, test)
	})
}

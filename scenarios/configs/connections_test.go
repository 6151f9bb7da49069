package configs

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/wire"
)

// effectsOnConnections covers the configs that limit the connections of clients.
var effectsOnConnections = []effect{
	{
		config: "connections.max.idle.ms", value: "5000", without: []string{served, served, served}, with: []string{served, served, closed},
		observe: func(t *testing.T, c *brokertest.C) any {
			conn := dial(t, c)
			var got []string
			for _, idle := range []time.Duration{4 * time.Second, 4 * time.Second, 6 * time.Second} {
				time.Sleep(idle)
				got = append(got, probe(conn))
			}
			return got
		},
	},
	{config: "max.connections", value: "5", without: []string{served, served}, with: []string{waits, served}, observe: beyondTheLimit},
	{config: "max.connections.per.ip", value: "5", without: []string{served, served}, with: []string{closed, served}, observe: beyondTheLimit},
	{
		config: "max.connections.per.ip.overrides", value: "10.0.0.1:1, 127.0.0.1:5", brokerConfigs: []string{"max.connections.per.ip=100"},
		without: []string{served, served}, with: []string{closed, served}, observe: beyondTheLimit,
	},
	{
		config: "max.connection.creation.rate", value: "2", without: time.Duration(0), with: 4 * time.Second,
		observe: func(t *testing.T, c *brokertest.C) any {
			time.Sleep(5 * time.Second)
			began := time.Now()
			for range 10 {
				require.Equal(t, served, probe(dial(t, c)))
			}
			return time.Since(began).Round(time.Second)
		},
	},
}

// The results of probe.
const served, waits, closed = "served", "waits", "closed"

func dial(t *testing.T, c *brokertest.C) net.Conn {
	conn, err := c.Dial(t.Context(), "tcp", c.Addrs()[0])
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// probe sends a request, and reports what has happened after a second.
func probe(conn net.Conn) string {
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	_, err := conn.Write(wire.AppendRequest(nil, wire.Header{}, new(kmsg.ApiVersionsRequest)))
	if err == nil {
		_, err = conn.Read(make([]byte, 1<<16))
	}
	switch {
	case err == nil:
		return served
	case isTimeout(err):
		return waits
	}
	return closed
}

// beyondTheLimit opens up to six connections, until one is not served. It returns what happens to the last one, and to a
// new one after the others have been closed.
func beyondTheLimit(t *testing.T, c *brokertest.C) any {
	var conns []net.Conn
	last := served
	for len(conns) < 6 && last == served {
		conns = append(conns, dial(t, c))
		last = probe(conns[len(conns)-1])
	}
	require.Greater(t, len(conns), 2, "only the test's admin client has other connections")
	for _, conn := range conns {
		conn.Close()
	}
	time.Sleep(time.Second)
	return []string{last, probe(dial(t, c))}
}

// ask sends a request to broker 1 in the version that the request has.
func ask[R kmsg.Response](t *testing.T, c *brokertest.C, req kmsg.Request) R {
	t.Helper()
	client := wire.NewClient(wire.ClientConfig{OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) { return c.Dial(ctx, "tcp", c.Addrs()[0]) }})
	defer client.Close()
	resp, err := client.Do(t.Context(), req)
	require.NoError(t, err)
	return resp.(R)
}

func TestIdleTime_OverridesStrict(t *testing.T) {
	for _, never := range []string{"-1", "9223372036854775807"} {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Strict(), brokersim.BrokerConfig("connections.max.idle.ms="+never))
			conn := dial(t, c)
			require.Equal(t, served, probe(conn))
			time.Sleep(11 * time.Minute)
			require.Equal(t, served, probe(conn))
		})
	}
}

func TestConnectionLimitOfZero_IsRejected(t *testing.T) {
	const perIP, overrides = "max.connections.per.ip", "max.connections.per.ip.overrides"
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1))
		admin := kadm.NewClient(clustertest.Client(t, c))
		alter := func(change kadm.AlterConfig, broker ...int32) error {
			return alterError(admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{change}, broker...))
		}
		for _, name := range []string{perIP, "max.connections", "max.connection.creation.rate"} {
			require.ErrorIs(t, alter(kadm.AlterConfig{Name: name, Value: new("0")}), kerr.InvalidRequest, name)
			require.ErrorIs(t, alter(kadm.AlterConfig{Name: name, Value: new("00")}, 1), kerr.InvalidRequest, name)
		}
		require.NoError(t, alter(kadm.AlterConfig{Name: overrides, Value: new("127.0.0.1:100")}, 1))
		require.NoError(t, alter(kadm.AlterConfig{Name: perIP, Value: new("0")}))
		require.ErrorIs(t, alter(kadm.AlterConfig{Name: overrides, Op: kadm.DeleteConfig}, 1), kerr.InvalidRequest)
		require.Equal(t, served, probe(dial(t, c)))
	})
}

func TestNoConnectionsPerIP_WithoutOverridesIsIgnoredWithAWarning(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig("max.connections.per.ip=0"))
		require.Equal(t, served, probe(dial(t, c)))
		require.Len(t, c.Warnings(), 1)
	})
}

// The broker reads nothing from a waiting connection, so it cannot notice that the client has given up.
func TestWaitingConnection_IsClosedAtLast(t *testing.T) {
	for _, limit := range []string{"max.connections=0", "max.connection.creation.rate=0"} {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig(limit))
			conn := dial(t, c)
			time.Sleep(28 * time.Second)
			require.Equal(t, waits, probe(conn), limit)
			time.Sleep(2 * time.Second)
			require.Equal(t, closed, probe(conn), limit)
		})
	}
}

func TestWaitForAdmission_IsNoIdleTime(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.BrokerConfig("max.connections=1", "connections.max.idle.ms=5000"))
		require.Equal(t, served, probe(dial(t, c)))
		next := dial(t, c)
		time.Sleep(7 * time.Second) // After 5 seconds the broker closes the first connection, and admits this one.
		require.Equal(t, served, probe(next))
	})
}

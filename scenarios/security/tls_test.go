package security

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/privileges"
	"github.com/brokersim/brokersim/wire"
)

func TestFailNextAndInterceptUnderTLS(t *testing.T) {
	run := func(t *testing.T, c *brokertest.C) {
		b, key := c.Broker(1), kmsg.ListGroups.Int16()
		intercept := func(a brokersim.Action) *brokersim.Fault {
			return c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)}, key, a)
		}
		conn := connect(t, c, b)
		list := func() error {
			resp, err := conn.Do(&kmsg.ListGroupsRequest{})
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(resp.(*kmsg.ListGroupsResponse).ErrorCode)
		}
		b.FailNext(key, kerr.CoordinatorLoadInProgress, 1)
		require.ErrorIs(t, list(), kerr.CoordinatorLoadInProgress)
		require.NoError(t, list())

		const wait = 30 * time.Millisecond
		for _, a := range []brokersim.Action{brokersim.Delay(wait), brokersim.HoldRequest, brokersim.HoldResponse} {
			fault, began := intercept(a), time.Now()
			if a != brokersim.Delay(wait) {
				time.AfterFunc(wait, fault.Heal)
			}
			require.NoError(t, list())
			require.GreaterOrEqual(t, time.Since(began), wait, fault)
			fault.Heal()
		}
		for _, a := range []brokersim.Action{brokersim.DropRequest, brokersim.DropResponse} {
			fault := intercept(a)
			require.ErrorAs(t, list(), new(*net.OpError), fault)
			fault.Heal()
			conn = connect(t, c, b)
			require.NoError(t, list())
		}
	}
	t.Run("in memory", func(t *testing.T) { virtual(t, run, brokersim.TLS()) })
	t.Run("on sockets", func(t *testing.T) {
		run(t, brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.TLS()))
	})
}

func TestLinkAndProcessFaultsUnderTLS(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		b, clients, broker := c.Broker(1), []brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)}
		conn := connect(t, c, b)
		roundTrip := func() time.Duration {
			began := time.Now()
			do[*kmsg.ApiVersionsResponse](t, conn, &kmsg.ApiVersionsRequest{})
			return time.Since(began)
		}
		require.Zero(t, roundTrip())
		latency := c.Net().Latency(clients, broker, time.Second, 0)
		require.Equal(t, 2*time.Second, roundTrip(), "the latency applies once in each direction")
		latency.Heal()
		time.AfterFunc(time.Minute, c.Net().Cut(clients, broker).Heal)
		require.Equal(t, time.Minute, roundTrip())
		b.Pause()
		time.AfterFunc(100*time.Millisecond, b.Resume)
		require.Equal(t, 100*time.Millisecond, roundTrip())

		require.NoError(t, b.PowerOff())
		conn.SetDeadline(time.Now().Add(time.Minute))
		_, err := conn.Do(&kmsg.ApiVersionsRequest{})
		require.ErrorContains(t, err, "timeout", "a power loss is silent")
		require.NoError(t, b.Start())
		conn = connect(t, c, b)
		require.NoError(t, b.Kill())
		requireClosed(t, conn)
	}, brokersim.TLS())
}

func TestCertificateExpiresThenBrokerDies(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := franz.Client(t, franz.Secure(c, c.TLSConfig()))
		require.NoError(t, produce(t, cl, "before"))
		for _, b := range c.Brokers() {
			require.NoError(t, b.BadCertificate(brokersim.Expired).Err())
		}
		require.NoError(t, produce(t, cl, "on the open connection"))

		leader := c.Leader("orders", 0)
		require.NoError(t, leader.Kill())
		c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
		done := make(chan error)
		go func() { done <- produce(t, cl, "after") }()
		requireFailure(t, c, "rejected the broker's certificate")
		require.Equal(t, []string{"before", "on the open connection"}, stored(t, c))
		c.Heal()
		if <-done != nil { // the client may have given up on the record
			require.NoError(t, produce(t, cl, "after"))
		}
		require.Equal(t, []string{"before", "on the open connection", "after"}, stored(t, c))
	}, brokersim.TLS())
}

func TestBadCertificate_ClientsSeeEachFlaw(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		added, err := c.AddBroker()
		require.NoError(t, err)
		for flaw, want := range map[brokersim.CertificateFlaw]string{
			brokersim.Expired: "expired", brokersim.WrongHost: "not broker-4", brokersim.UnknownAuthority: "unknown authority",
		} {
			fault := added.BadCertificate(flaw)
			_, err := franz.Secure(c, c.TLSConfig()).Dial(t.Context(), "tcp", added.Addr())
			require.ErrorContains(t, err, want)
			fault.Heal()
			connect(t, c, added)
		}
	}, brokersim.TLS())
}

func TestMutualTLS_TheCertificateNamesTheUser(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		as := func(name string, flaws ...brokersim.CertificateFlaw) franz.Cluster {
			cert, err := c.Certificate(name, flaws...)
			require.NoError(t, err)
			return franz.Secure(c, c.TLSConfig(cert))
		}
		require.NoError(t, produce(t, franz.Client(t, as("ANN")), "one"))
		require.ErrorIs(t, produce(t, franz.Client(t, as("bob")), "two"), kerr.TopicAuthorizationFailed)
		for cause, client := range map[string]franz.Cluster{
			"didn't provide a certificate": franz.Secure(c, c.TLSConfig()),
			"expired":                      as("ann", brokersim.Expired),
			"unknown authority":            as("ann", brokersim.UnknownAuthority),
			"no rule":                      as("not a word"),
			"security.protocol=SSL":        c,
		} {
			nc, err := client.Dial(t.Context(), "tcp", c.Addrs()[0])
			require.NoError(t, err)
			requireClosed(t, privileges.Conn{Conn: nc})
			requireFailure(t, c, cause)
			nc.Close()
		}
	}, brokersim.MutualTLS(), brokersim.ACLs(brokersim.Allow("ann", "write", "topic:orders")),
		brokersim.BrokerConfig(`ssl.principal.mapping.rules=RULE:CN=(\w+)/$1/L`))
}

func TestBeforeLogin_TimeAndMemoryAreBounded(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		began := time.Now()
		_, err := connect(t, c, c.Broker(1)).Receive()
		require.Error(t, err)
		require.Equal(t, 30*time.Second, time.Since(began))
		requireFailure(t, c, "did not log in within 30s")

		_, err = connect(t, c, c.Broker(1)).Exchange(make([]byte, 1001))
		require.Error(t, err)
		requireFailure(t, c, "sasl.server.max.receive.size is 1000")

		conn := connect(t, c, c.Broker(1))
		require.Error(t, tls.Client(conn, &tls.Config{ServerName: "broker-1"}).Handshake())
		requireFailure(t, c, "security.protocol=SASL_PLAINTEXT")

		conn = connect(t, c, c.Broker(1))
		_, err = conn.Write(wire.AppendRequest(nil, wire.Header{}, &kmsg.MetadataRequest{}))
		require.NoError(t, err)
		_, err = conn.Receive()
		require.Error(t, err)
		requireFailure(t, c, "Metadata without logging in")
		require.Len(t, reasons(t, c, event.AuthenticationFailed), 4)

		_, err = c.Dial(t.Context(), "tcp", "broker-1:9090")
		require.ErrorContains(t, err, "Cluster.Operator")
	}, brokersim.SASL(), brokersim.BrokerConfig("sasl.server.max.receive.size=1000"))
}

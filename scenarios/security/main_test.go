package security

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/privileges"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

func TestMain(m *testing.M) { testmain.RunVirtual(m) }

const secret = "correct-horse"

// virtual runs f in virtual time, on three brokers with the topic "orders".
func virtual(t *testing.T, f func(t *testing.T, c *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	brokertest.Virtual(t, func(t *testing.T) {
		f(t, brokertest.Start(t, append([]brokersim.Option{brokersim.Coordinators(1), brokersim.Topic("orders", 1, 3)}, opts...)...))
	})
}

// withPassword returns the cluster as ann sees it who logs in with SCRAM.
func withPassword(c *brokertest.C, password string) franz.Cluster {
	return franz.Secure(c, c.TLSConfig(), scram.Auth{User: "ann", Pass: password}.AsSha256Mechanism())
}

// connect returns a connection to a broker on which nothing has been sent, apart from a TLS handshake.
func connect(t *testing.T, c *brokertest.C, b *brokersim.Broker) privileges.Conn {
	t.Helper()
	nc, err := franz.Secure(c, c.TLSConfig()).Dial(t.Context(), "tcp", b.Addr())
	require.NoError(t, err)
	t.Cleanup(func() { nc.Close() })
	return privileges.Conn{Conn: nc}
}

// login returns a connection of a user who has logged in with a token.
func login(t *testing.T, c *brokertest.C, b *brokersim.Broker, user string) privileges.Conn {
	t.Helper()
	conn := connect(t, c, b)
	_, err := conn.Login("OAUTHBEARER", privileges.Bearer(c.Token(user, time.Hour)))
	require.NoError(t, err)
	return conn
}

func do[R kmsg.Response](t *testing.T, conn privileges.Conn, req kmsg.Request) R {
	t.Helper()
	resp, err := conn.Do(req)
	require.NoError(t, err)
	return resp.(R)
}

func requireClosed(t *testing.T, conn privileges.Conn) {
	t.Helper()
	_, err := conn.Do(&kmsg.MetadataRequest{})
	require.Error(t, err)
}

func produce(t *testing.T, cl *kgo.Client, value string) error {
	return cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr()
}

// reasons returns the "why" of every event of a kind.
func reasons(t *testing.T, c *brokertest.C, kind event.Kind) (all []string) {
	t.Helper()
	for _, e := range clustertest.Events(t, c) {
		if e.Kind == kind {
			all = append(all, e.Data["why"].(string))
		}
	}
	return all
}

// requireFailure waits for a failed authentication, and requires that the newest one has this cause.
func requireFailure(t *testing.T, c *brokertest.C, cause string) {
	t.Helper()
	time.Sleep(time.Second)
	all := reasons(t, c, event.AuthenticationFailed)
	require.NotEmpty(t, all)
	require.Contains(t, all[len(all)-1], cause)
}

func stored(t *testing.T, c *brokertest.C) []string {
	t.Helper()
	return franz.Values(franz.ReadAll(t, c.Operator("audit"), "orders"))
}

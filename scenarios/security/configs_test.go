package security

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/privileges"
)

func TestEnabledMechanisms_RejectTheOthers(t *testing.T) {
	for name, configs := range map[string][]string{
		"for the broker":   {"sasl.enabled.mechanisms=GSSAPI, SCRAM-SHA-256"},
		"for the listener": {"sasl.enabled.mechanisms=PLAIN", "listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-256"},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, c *brokertest.C) {
				for _, m := range mechanisms("ann", secret, c.Token("ann", time.Hour)) {
					if m.Name() == "SCRAM-SHA-256" {
						require.NoError(t, ping(t, c, m))
						continue
					}
					_, err := connect(t, c, c.Broker(1)).Login(m.Name(), "")
					require.ErrorIs(t, err, kerr.UnsupportedSaslMechanism)
				}
				_, enabled := c.SecurityProtocol("CLIENTS")
				require.Equal(t, []string{"SCRAM-SHA-256"}, enabled)
			}, brokersim.SASL(), brokersim.TLS(), ann, brokersim.BrokerConfig(configs...))
		})
	}
}

func TestEnabledMechanisms_ThatLeaveNoneAreIgnoredWithAWarning(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		require.Equal(t, []string{`sasl.enabled.mechanisms="GSSAPI" is ignored, because it leaves the listener CLIENTS without a mechanism; name one of PLAIN`}, c.Warnings())
		requireClosed(t, connect(t, c, c.Broker(1)))
		_, err := connect(t, c, c.Broker(1)).Login("PLAIN", "\x00ann\x00"+secret)
		require.NoError(t, err)
	}, brokersim.SASL("PLAIN"), ann, brokersim.BrokerConfig("sasl.enabled.mechanisms=GSSAPI"))
}

// As in Kafka, a listener with SASL asks for certificates only if the config has its prefix.
func TestClientAuth_ForOneListener(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		nc, err := franz.Secure(c, c.TLSConfig()).Dial(t.Context(), "tcp", c.Addrs()[0])
		require.NoError(t, err)
		defer nc.Close()
		requireClosed(t, privileges.Conn{Conn: nc})
		requireFailure(t, c, "didn't provide a certificate")
	}, brokersim.SASL(), brokersim.TLS(), brokersim.BrokerConfig("listener.name.clients.ssl.client.auth=required"))
}

func TestDescribeConfigs_HasTheValuesInForce(t *testing.T) {
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Advertise("localhost"), brokersim.Listener("SECURE", nil, "127.0.0.1"),
		brokersim.OnListener("SECURE", brokersim.SASL("PLAIN", "OAUTHBEARER"), brokersim.MutualTLS()),
		brokersim.ACLs(), brokersim.BrokerConfig("super.users=User:ANONYMOUS"))
	described, err := kadm.NewClient(clustertest.Client(t, c)).DescribeBrokerConfigs(t.Context(), 1)
	require.NoError(t, err)
	got := map[string]string{}
	for _, config := range described[0].Configs {
		got[config.Key] = config.MaybeValue()
	}
	_, port, err := net.SplitHostPort(c.Addrs()[0])
	require.NoError(t, err)
	secure := c.AddrsOf("SECURE")[0]
	require.Subset(t, got, map[string]string{
		"authorizer.class.name":                        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"listeners":                                    "CLIENTS://127.0.0.1:" + port + ",SECURE://" + secure,
		"advertised.listeners":                         "CLIENTS://localhost:" + port + ",SECURE://" + secure,
		"listener.security.protocol.map":               "CLIENTS:PLAINTEXT,SECURE:SASL_SSL",
		"sasl.enabled.mechanisms":                      "OAUTHBEARER,PLAIN",
		"listener.name.secure.sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
		"ssl.client.auth":                              "none",
		"listener.name.secure.ssl.client.auth":         "required",
	})
}

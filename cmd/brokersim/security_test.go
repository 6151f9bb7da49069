package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// The files that "up" writes let the subcommands into a cluster that has every kind of security.
func TestUp_SecuredCluster(t *testing.T) {
	dir := t.TempDir()
	s := start(t, `-n 1 --coordinators 1 -t orders:1:1 --sasl --user ann:pä"\ss --mtls --acls --token-endpoint --tls `+dir)
	endpoint := strings.TrimPrefix(s.out.next(t), "token endpoint: ")
	run := func(config string, args ...string) string {
		var out bytes.Buffer
		args = append(args, "-b", s.servers[0], "--timeout", "10s")
		if config != "" {
			args = append(args, "--command-config", config)
		}
		execute(t.Context(), args, strings.NewReader(""), &out, &out)
		return out.String()
	}
	config := filepath.Join(dir, "ann.properties")
	require.Contains(t, run("", "topic", "list"), "--command-config")
	require.NotContains(t, run(config, "topic", "list"), "orders")
	s.send(t, "grant ann describe topic:ord*")
	s.send(t, "topic list") // the shell needs no rights
	s.out.waitFor(t, "PARTITIONS")
	require.Contains(t, run(config, "topic", "list"), "orders")

	s.send(t, "setpassword ann other")
	s.send(t, "badcert 1 expired")
	s.out.waitFor(t, "bad certificate")
	require.Contains(t, run(config, "topic", "list"), "expired")
	s.send(t, "heal")
	s.out.waitFor(t, "healed")
	require.Contains(t, run(config, "topic", "list"), "SASL_AUTHENTICATION_FAILED")

	written, err := os.ReadFile(config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(config, fmt.Appendf(written, "sasl.mechanism = oauthbearer\r\nsasl.oauthbearer.token.endpoint.url=%s\r\n"+
		"sasl.jaas.config=Module required \\\r\n  clientId='ann' clientSecret=other;\r\n", endpoint), 0o600))
	require.Contains(t, run(config, "topic", "list"), "orders")
	s.end(t)
}

func TestUp_WarnsOfAnOpenListenerBeyondLoopback(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		warning := func(u up, opts ...brokersim.Option) string {
			var out bytes.Buffer
			u.warnIfExposed(brokertest.Start(t, append(opts, brokersim.Brokers(1), brokersim.Coordinators(1))...).Cluster, &out)
			return out.String()
		}
		everywhere := []string{"0.0.0.0", "::"}
		require.Regexp(t, "^.*warning: listener CLIENTS on 0.0.0.0 accepts anyone.*\n$", warning(up{listen: everywhere}, brokersim.TLS()))
		require.NotEmpty(t, warning(up{listen: everywhere, security: securityFlags{unsecuredTokens: true}}, brokersim.SASL()))
		require.Empty(t, warning(up{listen: everywhere}, brokersim.SASL()))
		require.Empty(t, warning(up{listen: []string{"127.0.0.1", "::1", "localhost"}}))
		require.Contains(t, warning(up{zooKeeperListen: "0.0.0.0"}, brokersim.SASL()), "ZooKeeper ports on 0.0.0.0 bypass Kafka's ACLs")
		require.Empty(t, warning(up{zooKeeperListen: "::1"}))
	})
}

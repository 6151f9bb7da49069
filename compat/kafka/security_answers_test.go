package kafka

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/privileges"
)

// A secured Kafka's responses to every request, with and without its rights, match those recorded in
// scenarios/security. With -rewrite, the test updates the recording.
func TestAnswersOfSecuredKafka(t *testing.T) {
	addrs := freeAddrs(t, 3)
	n := startNode(t, addrs[0], fmt.Sprintf(`process.roles=broker,controller
node.id=1
controller.quorum.voters=1@%[3]s
listeners=SASL_PLAINTEXT://%[1]s,PLAINTEXT://%[2]s,CONTROLLER://%[3]s
listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
log.dirs=%[4]s
controller.quorum.fetch.timeout.ms=60000
broker.session.timeout.ms=60000
log.cleaner.dedupe.buffer.size=2097152
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="admin";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:ANONYMOUS
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
`, addrs[0], addrs[1], addrs[2], t.TempDir()))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	n.await(t)
	lines, err := privileges.Run(ctx, func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", n.addr)
	})
	require.NoError(t, err)
	got, file := strings.Join(lines, "\n")+"\n", filepath.Join("../..", privileges.Recording)
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got)
}

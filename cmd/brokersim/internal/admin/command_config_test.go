package admin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// runWith runs a subcommand with a file of client properties. The file's name is F in the warnings and the error.
func runWith(t *testing.T, c *brokertest.C, properties, line string) (out, complaints string) {
	file := filepath.Join(t.TempDir(), "client.properties")
	require.NoError(t, os.WriteFile(file, []byte("bootstrap.servers=PLAINTEXT://"+c.Addrs()[0]+"\n"+properties), 0o600))
	var stdout, stderr strings.Builder
	root := &cobra.Command{Use: "brokersim"}
	root.AddCommand(Commands(Env{Dial: c.Dial})...)
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	if err := Execute(t.Context(), root, append(strings.Fields(line), "--remote", "--command-config", file)); err != nil {
		stderr.WriteString(err.Error())
	}
	return stdout.String(), strings.ReplaceAll(stderr.String(), file, "F")
}

func startSmall(t *testing.T, opts ...brokersim.Option) *brokertest.C {
	return brokertest.Start(t, append(opts, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"))...)
}

func TestCommandConfig_ObeysALineOrNamesIt(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := startSmall(t)
		producer := franz.Client(t, c, kgo.TransactionalID("shop"))
		for _, value := range []string{"aborted", "committed"} {
			require.NoError(t, producer.BeginTransaction())
			franz.Write(t, producer, "orders", value)
			require.NoError(t, producer.EndTransaction(t.Context(), value == "committed"))
		}
		require.NoError(t, c.Wait(t.Context(), brokersim.TransactionEnded("shop")))
		const both = "aborted\ncommitted\n"
		for _, step := range []struct{ properties, line, out, complaints string }{
			{"isolation.level = READ_COMMITTED\nclient.id=me", "consume orders -e", "committed\n", "^$"},
			{"auto.offset.reset=latest", "consume orders -e", "", "^$"},
			{"auto.offset.reset=latest", "consume orders -e --from-beginning", both, `F:2: "auto.offset.reset" is ignored; --from-beginning overrides it`},
			{"group.id=billing", "consume orders -e", both, `F:2: "group.id" is ignored; only --group`},
			{"enable.auto.commit=false", "consume orders -e -g billing", both, "^$"},
			{"", "consume orders -e -g billing", both, "^$"},
			{"", "consume orders -e -g billing", "", "^$"},
			{"acks=1\nisolation.levl=x\nsasl.mechanism=PLAIN\ntulip", "consume orders -e", both,
				`F:2: "acks" .*only produce.*\n.*F:3: .*did you mean "isolation.level".*\n.*F:4: .*security.protocol is PLAINTEXT\n.*F:5: this line is ignored`},
			{"auto.offset.reset=\nisolation.level=committed", "consume orders -e", both, `F:2: .*"" is none.*\n.*F:3: .*"committed" is none`},
			{"enable.auto.commit=no\nsecurity.protocol=TLS", "consume orders -g billing", "", `F:2: .*"no" is neither.*\nF:3: `},
		} {
			out, complaints := runWith(t, c, step.properties, step.line)
			require.Regexp(t, step.complaints, complaints, step.properties)
			require.Equal(t, step.out, out, step.properties)
		}
	})
}

func TestCommandConfig_LogsInOrNamesTheCause(t *testing.T) {
	t.Setenv("ANN", `se\cret`)
	brokertest.Virtual(t, func(t *testing.T) {
		c := startSmall(t, brokersim.SASL("PLAIN"), brokersim.User("ann", `se\cret`), brokersim.Topic("payroll", 1, 1),
			brokersim.ACLs(brokersim.Allow("ann", "all", "topic:order*"), brokersim.Allow("ann", "all", "group:own")))
		const (
			sasl = "security.protocol=sasl_plaintext\n"
			java = sasl + "sasl.mechanism=PLAIN\nsasl.jaas.config=Module required username=ann "
			ann  = sasl + "sasl.mechanisms=PLAIN\nsasl.username=ann\nsasl.password=se\\cret\n"
			env  = "\nconfig.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"
		)
		for _, step := range []struct{ properties, line, complaints string }{
			{ann, "topic list", "^$"},
			{ann, "topics --command-config overridden --list", "^$"},
			{java + `password="se\\\\cret" /* password="old" */;`, "topic list", "^$"},
			{java + `password="se\\\\cret"; # dev`, "topic list", "^[^\n]*is used, but Java would reject it[^\n]*\n$"},
			{java + `password=${env:ANN};` + env, "topic list", "^$"},
			{java + `password=${env:NOT_SET};` + env, "topic list", `F:4: .*"NOT_SET" is not set`},
			{java + `password="${env:ANN}";`, "topic list", "F:4: .*config.providers does not list"},
			{java + "password=wrong;", "topic list", "^the server at .* rejects the login .*password in F$"},
			{ann + "sasl.mechanisms=SCRAM-SHA-256", "topic list", "^the server at .* does not offer the SASL mechanism"},
			{"", "topic list", "^the server at .* closes the connection .*security.protocol"},
			{ann, "produce payroll x", `^this user may not describe the topic "payroll"`},
			{ann, "consume payroll -e", "may not describe"},
			{ann, "topic delete payroll --if-exists", "may not describe"},
			{ann, "group describe other", `may not describe the group "other"`},
			{ann, "group describe own", "there is no group"},
			{ann, "topic describe order", "there is no topic"},
			{ann, "topic describe order", "there is no topic"}, // the first question has not created it
		} {
			_, complaints := runWith(t, c, step.properties, step.line)
			require.Regexp(t, step.complaints, complaints, "%s\n%s", step.properties, step.line)
		}
	})
}

func TestCommandConfig_AnEmptyEndpointAlgorithmSkipsOnlyTheHostName(t *testing.T) {
	dir := t.TempDir()
	brokertest.Virtual(t, func(t *testing.T) {
		c := startSmall(t, brokersim.TLS(), brokersim.AuthorityDir(dir))
		complaints := func(more string) string {
			_, text := runWith(t, c, "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="+filepath.ToSlash(dir)+"/ca.pem\n"+more, "topic list")
			return text
		}
		const anyHost, rejected = "ssl.endpoint.identification.algorithm=", "has a certificate that the client does not accept"
		c.Broker(1).BadCertificate(brokersim.WrongHost)
		require.Contains(t, complaints(""), rejected)
		require.Empty(t, complaints(anyHost))
		c.Heal()
		c.Broker(1).BadCertificate(brokersim.UnknownAuthority)
		require.Contains(t, complaints(anyHost), rejected)
		require.Empty(t, complaints("enable.ssl.certificate.verification=false"))
	})
}

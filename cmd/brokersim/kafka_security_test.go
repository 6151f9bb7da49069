package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// importVariables imports variables, one on each line and without "KAFKA_", and returns the changed flags and the warnings.
func importVariables(u up, lines string) (_ up, warnings string, _ error) {
	var environ []string
	for line := range strings.Lines(lines) {
		environ = append(environ, "KAFKA_"+strings.TrimSpace(line))
	}
	var printed strings.Builder
	u.kafkaEnv, u.brokers, u.security.tokenPort = true, 3, -1
	configs, err := u.importConfigs(environ, &printed)
	u.configs = append(configs, u.configs...)
	return u, printed.String(), err
}

func TestImportConfigs_ASecuredListenerNeedsItsFlags(t *testing.T) {
	sasl, tls, both := securityFlags{sasl: true}, securityFlags{tlsDir: "tls"}, securityFlags{sasl: true, tlsDir: "tls"}
	for _, c := range []struct {
		variables        string
		flags            securityFlags
		problem, warning string
	}{
		{variables: "LISTENERS=SASL_PLAINTEXT://:9092", problem: "KAFKA_LISTENERS: the listener SASL_PLAINTEXT is SASL_PLAINTEXT, so add --sasl"},
		{variables: "LISTENERS=app://:9092\nLISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT, App:sasl_ssl", problem: "add --sasl and --tls DIR"},
		{variables: `CFG_ADVERTISED_LISTENERS="SSL://a:1, PLAINTEXT://a:2"`, problem: "KAFKA_CFG_ADVERTISED_LISTENERS: the listener SSL is SSL, so add --tls"},
		{variables: "LISTENER_SECURITY_PROTOCOL_MAP=OUT:SSL", problem: "add --tls"},
		{variables: "LISTENERS=SASL_SSL://:9092", flags: sasl, problem: "add --tls"},
		{variables: "LISTENERS=SASL_PLAINTEXT://:9092\nSECURITY_INTER_BROKER_PROTOCOL=SASL_PLAINTEXT", flags: sasl, warning: "add --user"},
		{variables: "LISTENERS=SSL://:9092,PLAINTEXT://:9093", flags: tls, warning: "PLAINTEXT is PLAINTEXT, but all here are SSL"},
		{variables: "LISTENERS=SSL://:1,SASL_PLAINTEXT://:2", flags: sasl, warning: "SSL is SSL, which needs --tls"},
		{variables: "LISTENERS=SSL://:1,SASL_PLAINTEXT://:2", flags: both, warning: "the flags make it SASL_SSL"},
		{variables: "LISTENERS=PLAINTEXT://:1,C://:2\nCONTROLLER_LISTENER_NAMES=C\nLISTENER_SECURITY_PROTOCOL_MAP=C:SSL,UNUSED:SSL", warning: "use --port"},
		{variables: "LISTENERS=SSL://:1\nLISTENER_SECURITY_PROTOCOL_MAP=SSL:PLAINTEXT", warning: "use --port"},
		{variables: "LISTENERS=SASL_PLAINTEXT://:1\nSASL_ENABLED_MECHANISMS=GSSAPI", flags: sasl, warning: "unless --mechanisms names some"},
		{variables: "LISTENERS=EXT://:1\nLISTENER_SECURITY_PROTOCOL_MAP=EXT:SASL_SSL # external", problem: `MAP: "EXT:SASL_SSL # EXTERNAL" is not NAME:PROTOCOL`},
		{variables: "LISTENERS=EXT://:1\nLISTENER_SECURITY_PROTOCOL_MAP=EXT:SASL_PLAINTXT", problem: "is not NAME:PROTOCOL"},
		{variables: "LISTENERS=EXT://:1\nLISTENER_SECURITY_PROTOCOL_MAP=C:PLAINTEXT EXT:SSL", problem: "is not NAME:PROTOCOL"},
		{variables: "LISTENERS=EXT://:1\nLISTENER_SECURITY_PROTOCOL_MAP=EXT=SSL", problem: "is not NAME:PROTOCOL"},
		{variables: `SASL_JAAS_CONFIG=M required user_ann="tulip;`, flags: securityFlags{sasl: true, users: []string{"bob:b"}}, warning: "is ignored; a quote"},
		{variables: "CLIENT_USERS=ann,bob\nCLIENT_PASSWORDS=tulip", flags: sasl, problem: "KAFKA_CLIENT_USERS: the numbers of users (2) and passwords (1) differ"},
		{variables: "CLIENT_USERS=ann\nCLIENT_PASSWORDS=tulip", warning: "add --sasl"},
		{variables: `SASL_JAAS_CONFIG=M required user_ann="tulip;`, flags: sasl, problem: "KAFKA_SASL_JAAS_CONFIG: sasl.jaas.config: a quote"},
		{variables: "OPTS=-Djava.security.auth.login.config=missing.conf", flags: sasl, warning: "give the users with --user"},
		{variables: "AUTHORIZER_CLASS_NAME=com.example.Own", warning: "enforces Kafka's ACLs instead"},
	} {
		_, warnings, err := importVariables(up{security: c.flags}, c.variables)
		if c.problem != "" {
			require.ErrorContains(t, err, c.problem, c.variables)
			require.NotContains(t, err.Error(), "tulip")
			continue
		}
		require.NoError(t, err, c.variables)
		require.Contains(t, warnings, c.warning, c.variables)
		require.NotContains(t, warnings, "tulip")
	}
}

func TestImportConfigs_TakeUsersMechanismsAndClientCertificates(t *testing.T) {
	file := writeProperties(t, `KafkaServer { M required user_dan="d"; }; Client { M required user_zk="z"; };`)
	u, _, err := importVariables(up{security: securityFlags{sasl: true, tlsDir: "tls", users: []string{"bob:flag"}}}, `LISTENERS=APP://:1,C://:2
		LISTENER_SECURITY_PROTOCOL_MAP=APP:SASL_SSL,C:SASL_SSL
		CONTROLLER_LISTENER_NAMES=C
		SASL_ENABLED_MECHANISMS=PLAIN
		LISTENER_NAME_APP_SASL_ENABLED_MECHANISMS=GSSAPI, SCRAM-SHA-512
		LISTENER_NAME_APP_SSL_CLIENT_AUTH=required
		LISTENER_NAME_APP_PLAIN_SASL_JAAS_CONFIG=M required username="broker" password="b" user_cat="c: ${env:KAFKA_PW}";
		LISTENER_NAME_C_PLAIN_SASL_JAAS_CONFIG=M required user_controller="c";
		CONFIG_PROVIDERS=env
		CONFIG_PROVIDERS_ENV_CLASS=org.apache.kafka.common.config.provider.EnvVarConfigProvider
		PW=provided
		CLIENT_USERS=ann,bob
		CLIENT_PASSWORDS=a,b
		OPTS=-Xmx1g -Djava.security.auth.login.config=`+file)
	require.NoError(t, err)
	require.Equal(t, []string{"bob:flag", "ann:a", "cat:c: provided", "dan:d"}, u.security.users)
	require.Equal(t, []string{"SCRAM-SHA-512"}, u.security.mechanisms)
	require.True(t, u.security.mutualTLS)
}

func TestImportConfigs_CreateTopics(t *testing.T) {
	for variables, want := range map[string][]string{
		`CREATE_TOPICS="a:2:1, b:1:3:compact,flag:9:1,a:5:1,"`:                {"a:2:1", "b:1:3:cleanup.policy=compact"},
		"CREATE_TOPICS=a:1:1:compact,delete;b\nCREATE_TOPICS_SEPARATOR=;":     {"a:1:1:cleanup.policy=compact,delete", "b:1:1"},
		"CREATE_TOPICS=n:1:1 --config retention.ms=5\tb:2\nNUM_PARTITIONS=7":  {"n:1:1:retention.ms=5", "b:2:1"},
		"CREATE_TOPICS=n b\nNUM_PARTITIONS=7\nCREATE_TOPICS_SEPARATOR=$'\\n'": {"n:7:1", "b:7:1"},
	} {
		u, warnings, err := importVariables(up{topics: []string{"flag:1:1"}}, variables)
		require.NoError(t, err, variables)
		require.Equal(t, want, u.topics[1:], variables)
		require.Empty(t, warnings)
	}
	_, _, err := importVariables(up{}, "CREATE_TOPICS=a:x:1,b:1:4,c/d:1:1,e:1:1:compacted")
	require.Regexp(t, `(?s)^KAFKA_CREATE_TOPICS: "a:x:1": want.*add --brokers 4.*c/d.*compacted`, err)
}

func TestImportConfigs_OneRuleDecidesWhichValueWins(t *testing.T) {
	u, warnings, err := importVariables(up{configs: []string{"num.partitions=2", "authorizer.class.name="}}, `NUM_PARTITIONS=few
		AUTHORIZER_CLASS_NAME=x
		AUTO_CREATE_TOPICS_ENABLE=false
		CFG_AUTO_CREATE_TOPICS_ENABLE=true
		UNCLEAN_LEADER_ELECTION_ENABLE=false
		CFG_UNCLEAN_LEADER_ELECTION_ENABLE=true`)
	require.NoError(t, err)
	require.Equal(t, []string{"auto.create.topics.enable=true", "unclean.leader.election.enable=true", "num.partitions=2", "authorizer.class.name="}, u.configs)
	require.False(t, u.security.acls)
	require.Contains(t, warnings, "overrides KAFKA_AUTO_CREATE_TOPICS_ENABLE")
}

func TestUp_NamesEveryFaultyLineAtOnce(t *testing.T) {
	file := writeProperties(t, "num.partitions=few\nopa.authorizer.url=x\nlisteners=SSL://:1\nnum.partitons=3\nKAFKA_NUM_PARTITIONS=3\nservices:\n")
	status, printed := runArgs(t.Context(), "", "up", "--port", "0", "--exit-on-eof", "--properties", file)
	require.Equal(t, 2, status)
	require.Regexp(t, `^brokersim: F:1: [^F]*F:3: [^F]*--tls[^F]*F:4: [^F]*did you mean[^F]*F:5: .*--kafka-env; F:6: [^F]*\n$`,
		strings.NewReplacer(file, "F", "INVALID_CONFIG", "").Replace(printed))
}

func TestUp_RunsASecuredComposeFile(t *testing.T) {
	for name, value := range map[string]string{
		"LISTENERS": "APP://:9092", "LISTENER_SECURITY_PROTOCOL_MAP": "APP:SASL_PLAINTEXT", "SASL_ENABLED_MECHANISMS": "PLAIN",
		"AUTHORIZER_CLASS_NAME": "kafka.security.authorizer.AclAuthorizer", "SUPER_USERS": "User:root",
		"CLIENT_USERS": "root,ann", "CLIENT_PASSWORDS": "r,a", "CREATE_TOPICS": "orders:2:1",
	} {
		t.Setenv("KAFKA_"+name, value)
	}
	f := startFixture(t, "-n 1 --kafka-env --sasl --properties "+writeProperties(t, "opa.authorizer.url=x"))
	f.errs.waitFor(t, "runs no plugins")
	list := []string{"topic", "list", "-b", f.BootstrapServers, "--timeout", "20s", "--command-config"}
	require.Regexp(t, `orders +2`, printedBy(t, append(list, plainLogin(t, "root", "r"))...))
	require.Regexp(t, `^TOPIC.*\n$`, printedBy(t, append(list, plainLogin(t, "ann", "a"))...))
	f.end(t)
}

func TestImportConfigs_ReadsJAASAsEditorsSaveIt(t *testing.T) {
	const text = "// the users\rKafkaServer {\r M required\r user_dan=\"d\";\r};\r"
	const option = "KAFKA_OPTS=-Djava.security.auth.login.config="
	for name, variable := range map[string]string{
		"CR":              option + writeProperties(t, text),
		"UTF-16":          option + writeProperties(t, "\xff\xfe"+strings.Join(strings.Split(text, ""), "\x00")+"\x00"),
		"continued at CR": "KAFKA_SASL_JAAS_CONFIG=M required \\\r user_dan=d;",
	} {
		t.Run(name, func(t *testing.T) {
			u := up{kafkaEnv: true, security: securityFlags{sasl: true}}
			_, err := u.importConfigs([]string{variable}, io.Discard)
			require.NoError(t, err)
			require.Equal(t, []string{"dan:d"}, u.security.users)
		})
	}
}

func TestImportConfigs_AVariableMayContinueItsLines(t *testing.T) {
	u := up{kafkaEnv: true, security: securityFlags{sasl: true}}
	_, err := u.importConfigs([]string{"KAFKA_LISTENER_NAME_APP_PLAIN_SASL_JAAS_CONFIG=M required \\\n  user_ann=\"a\" \\\r\nuser_bob=\"b\"\nuser_cat=c \\ user_dan=d ;\n"}, io.Discard)
	require.NoError(t, err)
	require.Equal(t, []string{"ann:a", "bob:b", "cat:c", "dan:d"}, u.security.users)
}

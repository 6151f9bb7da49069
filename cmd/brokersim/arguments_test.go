package main

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/jaas"
)

// runArgs runs a command line to its end, and returns its standard output and standard error together.
func runArgs(ctx context.Context, input string, args ...string) (status int, printed string) {
	var out lockedBuffer
	status = execute(ctx, args, strings.NewReader(input), &out, &out)
	return status, out.String()
}

// plainLogin returns a client's properties for SASL's mechanism PLAIN.
func plainLogin(t *testing.T, user, password string) string {
	return writeProperties(t, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="+
		escapeProperty(fmt.Sprintf("Module required username=%s password=%s;", jaas.Quote(user), jaas.Quote(password))))
}

func TestSubcommands_PassTheirArgumentsUnchanged(t *testing.T) {
	t.Setenv("BROKERSIM_UP_ALLOW", `'"Ann Lee" describe topic:orders'`)
	t.Setenv("BROKERSIM_UP_DENY", `'#ops read topic:orders' 'CN="x",O=y read topic:orders'`)
	f := startFixture(t, "-n 1 --control --mechanisms PLAIN -t orders:1:1 -t audit:1:1")
	run := func(args ...string) string {
		t.Helper()
		status, printed := runArgs(t.Context(), "", append([]string{args[0], "--control", f.Control}, args[1:]...)...)
		require.Zero(t, status, printed)
		return printed
	}
	topics := func(password string) string {
		_, printed := runArgs(t.Context(), "", "topic", "list", "-b", f.BootstrapServers, "--timeout", "20s", "--command-config", plainLogin(t, "Ann Lee", password))
		return printed
	}
	for _, password := range []string{"tulip #", `'tulip' “a” {"b\`, "-tulip\n"} {
		require.NotContains(t, run("setpassword", "--json", "--", "Ann Lee", password), "tulip")
		require.Contains(t, topics(password), "orders", password)
	}
	run("grant", "Ann Lee", "describe", "topic:audit")
	run("revoke", `"Ann Lee" describe topic:orders`)
	require.Regexp(t, `^TOPIC.*\naudit.*\n$`, topics("-tulip\n"))
	run("grant", "deny ann", "write", "topic:audit") // several words in one argument have always worked
	f.out.waitFor(t, "deny User:ann write topic:audit")
	run("revoke", "deny", "ann", "write topic:audit")
	run("setpassword", "bob tulip")
	run("wait", "leader orders-0", "20s")
	run("wait", "leader", "orders-0 20s")
	run("wait", "for", "leader orders-0")
	require.Equal(t, "pause \"leader orders-0\": done\n", run("pause", "leader orders-0"))
	run("heal")
	f.end(t)
}

func TestOutput_HasNoPassword(t *testing.T) {
	f := startFixture(t, "-n 1 --control --mechanisms PLAIN")
	for _, line := range []string{
		"setpassword bob tulip", `SetPassword "bob b" 'a tulip'`, "set-password bob tulip", "config set ssl.key.password=tulip",
	} {
		require.NotContains(t, fmt.Sprint(f.do(line)), "tulip")
	}
	require.Equal(t, "setpassword bob [hidden]: done\n", printedBy(t, "setpassword", "bob", "tulip", "--control", f.Control))
	for _, password := range []string{"-tulip", "--tulip", "---tulip"} {
		require.NotContains(t, printedBy(t, "setpassword", "bob", password, "--control", f.Control), "ulip")
	}
	f.end(t)
	require.NotContains(t, printedBy(t, "up", "--port", "0", "-c", "ssl.key.password:tulip"), "tulip")
	for _, line := range []string{
		"setpassword bob tulip", `setpassword bob "tulip`, "setpasword bob tulip", "setpassword tulip", "config set ssl.key.password=a tulip",
	} {
		status, out, errs := runCommand(t.Context(), "up --port 0 --listen 127.0.0.1 -n 1 --coordinators 1 --exit-on-eof --exit-on-error", line+"\nsleep 20s\n")
		require.Equal(t, 1, status, line)
		require.NotContains(t, out+errs, "tulip")
	}
}

func printedBy(t *testing.T, args ...string) string {
	_, printed := runArgs(t.Context(), "", args...)
	return printed
}

func TestWait_TheTimeoutIsNoArgumentOfTheCondition(t *testing.T) {
	f := startFixture(t, "-n 1 --control")
	require.Contains(t, f.call(422, "/v1/wait", `{"condition": "group-empty", "timeout_ms": 200}`), "needs a group")
	require.Contains(t, f.call(422, "/v1/wait", `{"condition": "share-drained g", "timeout_ms": 200}`), "needs a topic")
	f.call(422, "/v1/wait", `{"condition": "full-isr # a comment", "timeout_ms": -1}`)
	f.call(504, "/v1/wait", `{"condition": "group-empty g", "timeout_ms": 0}`)
	f.end(t)
}

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
	"github.com/brokersim/brokersim/cmd/internal/shell"
	"github.com/brokersim/brokersim/page/live"
)

// A fixture is a run of "brokersim up --json" as a test in another language starts it.
type fixture struct {
	*session
	control.Info
	t     *testing.T
	token string
}

func startFixture(t *testing.T, flags string) fixture {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	read, write := io.Pipe()
	s := &session{in: write, out: &pipe{lines: make(chan string, 1000)}, errs: &pipe{lines: make(chan string, 1000)}, status: make(chan int, 1)}
	s.interrupt = func() { write.Close() }
	args := strings.Fields("up --port 0 --listen 127.0.0.1 --coordinators 1 --json --exit-on-eof " + flags)
	go func() { s.status <- execute(t.Context(), args, read, s.out, s.errs) }()
	t.Cleanup(s.interrupt)
	f := fixture{session: s, t: t}
	require.NoError(t, json.Unmarshal([]byte(s.out.next(t)), &f.Info))
	return f
}

// call sends a request to the control API, requires a status, and returns the body.
func (f fixture) call(status int, path, body string) string {
	f.t.Helper()
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(f.t.Context(), method, f.Control+path, strings.NewReader(body))
	require.NoError(f.t, err)
	req.Header.Set("Authorization", "Bearer "+f.token)
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	require.NoError(f.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(f.t, err)
	require.Equal(f.t, status, resp.StatusCode, "%s %s: %s", path, body, text)
	return string(text)
}

func (f fixture) do(line string) (r control.Result) {
	f.t.Helper()
	require.NoError(f.t, json.Unmarshal([]byte(f.call(200, "/v1/commands", fmt.Sprintf(`{"command": %q}`, line))), &r))
	return r
}

// runCommand runs a command line to its end.
func runCommand(ctx context.Context, args, input string) (status int, out, errs string) {
	var o, e lockedBuffer
	status = execute(ctx, strings.Fields(args), strings.NewReader(input), &o, &e)
	return status, o.String(), e.String()
}

type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func TestControlAPI_DrivesAFailover(t *testing.T) {
	f := startFixture(t, "--control --zookeeper 0 --listener other=localhost -t orders:1:3:cleanup.policy=compact,delete,retention.ms=7654321")
	require.Len(t, f.Brokers, 3)
	require.Contains(t, f.Listeners["other"], "localhost:")
	require.NotEmpty(t, f.ZooKeeper)
	require.Regexp(t, `(?s)compact,delete.*7654321`, f.do("topic describe orders").Output)
	f.do(`produce orders -k a "one pizza"`)

	var state control.State
	require.NoError(t, json.Unmarshal([]byte(f.call(200, "/v1/state", "")), &state))
	leader := fmt.Sprint("broker-", state.Partitions[0].Leader)
	killed := f.do("kill leader orders-0")
	require.Equal(t, []string{leader}, killed.Nodes)
	require.Contains(t, f.call(200, "/v1/state", ""), fmt.Sprintf(`"name":%q,"process":"killed"`, leader))
	f.call(200, "/v1/wait", fmt.Sprintf(`{"condition": "leader orders-0 not %s"}`, leader))
	events := f.call(200, fmt.Sprint("/v1/events?after=", killed.After), "")
	require.Contains(t, events, `"kind":"broker.killed"`)
	require.NotContains(t, events, `"kind":"broker.started"`)
	require.JSONEq(t, `{"events": [], "last": 99999}`, f.call(200, "/v1/events?after=99999", ""))
	require.Contains(t, f.call(504, "/v1/wait", `{"condition": "full-isr", "timeout_ms": 1}`), "its process is killed")
	require.Contains(t, f.call(422, "/v1/commands", `{"command": "kill 7"}`), "is none of broker-1")
	require.Contains(t, f.call(422, "/v1/commands", `{"command": "quit"}`), "standard input")
	require.Contains(t, f.call(200, "/metrics", ""), "\nbrokersim_under_replicated_partitions 1\n")
	require.JSONEq(t, `{"ok": true, "violations": []}`, f.call(200, "/v1/invariants", ""))
	require.Equal(t, []string{"broker-4"}, f.do("add").Nodes)
	require.Contains(t, f.call(200, "/v1/cluster", ""), `"broker-4"`)
	require.Equal(t, []string{"broker-1", "coordinator-1"}, f.do("cut 1 coordinators,clients").Nodes)
	help := f.call(200, "/v1/commands", "")
	for _, v := range shell.ClusterCommands() {
		require.Contains(t, help, v.Usage())
	}

	for name := range f.Brokers { // the subcommands find the API by the brokers' ports
		if name != leader {
			status, out, errs := runCommand(t.Context(), "kill "+name+" --json -b "+f.BootstrapServers, "")
			require.Zero(t, status, errs)
			require.Contains(t, out, fmt.Sprintf(`"nodes":[%q]`, name))
		}
	}
	f.do("kill 4")
	f.do("kill active")
	f.call(200, "/healthz", "")
	f.call(200, "/readyz", "")
	status, _, errs := runCommand(t.Context(), "ready --control "+f.Control, "")
	require.Zero(t, status, errs)

	f.send(t, "dump")
	f.end(t)
	require.Contains(t, f.out.String(), `{"output":"cluster `)
	require.Contains(t, f.out.String(), `"text":"coordinator 1 is killed"`)
	for line := range strings.Lines(f.out.String()) {
		require.True(t, json.Valid([]byte(line)), line)
	}
}

func TestSubcommands_TakeEverySpellingAndHealOneFault(t *testing.T) {
	f := startFixture(t, "--control -n 2")
	run := func(line string) string {
		status, out, errs := runCommand(t.Context(), line+" --control "+f.Control, "")
		require.Zero(t, status, errs)
		return out
	}
	require.Equal(t, 1, f.do("one-way 1 2").Fault)
	require.Equal(t, "slow 2: done (fault 2)\n", run("slow 2"))
	require.Contains(t, run("slow broker-2 for 1h --json"), `"fault":3`)
	require.Equal(t, "heal 1: done\n", run("heal 1"))
	var state control.State
	require.NoError(t, json.Unmarshal([]byte(f.call(200, "/v1/state", "")), &state))
	require.Equal(t, []control.Fault{
		{ID: 2, What: "broker 2: slow disk: 3s per write, 3s per sync"},
		{ID: 3, What: "a delay of 500ms to 1s between broker 2 and broker 1, coordinator 1, clients"},
	}, state.Faults)
	run("heal")
	require.NotContains(t, run("poweroff 1 --json"), `"fault"`)
	run("power-off 2 for 1ms")
	f.out.waitFor(t, "broker 2 loses power")
	f.out.waitFor(t, "broker 2 is started")
	f.end(t)
}

func TestControlAPI_SharesTheViewersPort(t *testing.T) {
	f := startFixture(t, "--page -n 1")
	require.Equal(t, f.Page, f.Control+"/")
	require.Contains(t, f.call(200, "/", ""), "<html")
	f.call(200, "/readyz", "")
	f.do("pause 1")

	port, err := strconv.Atoi(regexp.MustCompile(`\d+$`).FindString(f.Control))
	require.NoError(t, err)
	door, err := live.Knock(t.Context(), port) //nolint:staticcheck // the deprecated client must keep working
	require.NoError(t, err)
	_, err = door.Do(t.Context(), "resume 1")
	require.NoError(t, err)
	f.end(t)
}

func TestControlAPI_RequiresTheTokenThatItWasGiven(t *testing.T) {
	const token = "0123456789abcdef"
	t.Setenv(control.TokenVariable, token)
	f := startFixture(t, "--control -n 1")
	f.call(401, "/v1/commands", `{"command": "kill 1"}`)
	f.call(200, "/metrics", "")
	status, _, errs := runCommand(t.Context(), "wait unfenced 1 -b "+f.BootstrapServers, "")
	require.Zero(t, status, errs)
	t.Setenv(control.TokenVariable, token+"0")
	status, _, errs = runCommand(t.Context(), "kill 1 -b "+f.BootstrapServers, "")
	require.Equal(t, 1, status)
	require.Contains(t, errs, "token is missing or wrong")
	f.end(t)
	require.NotContains(t, f.out.String(), token)
}

// This test checks the decision only, so that it cannot open a port even if the decision is wrong.
func TestControlListen_NeedsATokenBeyondLoopback(t *testing.T) {
	at, err := controlFlags{port: 8080}.address("")
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:8080", at.String())
	_, err = controlFlags{listen: "0.0.0.0"}.address("")
	require.ErrorContains(t, err, "give --control-token-file, or set BROKERSIM_CONTROL_TOKEN")
	_, err = controlFlags{listen: "0.0.0.0:8080"}.address("0123456789abcdef")
	require.ErrorContains(t, err, "without a port")
}

func TestScript_EndsWithItsInputOrItsFirstError(t *testing.T) {
	const up = "up --port 0 --listen 127.0.0.1 --coordinators 1 -t orders:1:3 --exit-on-eof --exit-on-error"
	status, out, errs := runCommand(t.Context(), up, "kill 1\nwait fenced 1\nsleep 1ms\nstart 1\nwait full-isr\npause 2")
	require.Zero(t, status, errs)
	require.Regexp(t, `(?s)broker 1 is killed.*broker 1 is started.*broker 2 is paused`, out)

	// The timeout is above maxWaitForCommand, so the next line would overtake a "wait" that did not hold up the script.
	status, out, errs = runCommand(t.Context(), up, "wait no-leader orders-0 1100ms\nkill 2\n")
	require.Equal(t, 1, status)
	require.Regexp(t, `^brokersim: "wait no-leader orders-0 1100ms" failed: waited .* for orders-0 to lose its leader.*\n$`, errs)
	require.NotContains(t, out, "is killed")
}

func TestVersion(t *testing.T) {
	status, out, _ := runCommand(t.Context(), "--version", "")
	require.Zero(t, status)
	require.Regexp(t, `^brokersim \S+ \(go.*\)\n$`, out)
}

// BenchmarkProcessStartToReady measures the time from the start of a process to its line of addresses. The process is
// this test binary, which runs the same code as the command.
func BenchmarkProcessStartToReady(b *testing.B) {
	b.Setenv("XDG_CACHE_HOME", b.TempDir())
	for b.Loop() {
		child := newChildProcess(b, "up --port 0 --control --json --exit-on-eof -t orders:3:3")
		in, err := child.StdinPipe()
		require.NoError(b, err)
		out, err := child.StdoutPipe()
		require.NoError(b, err)
		require.NoError(b, child.Start())
		require.NoError(b, json.NewDecoder(out).Decode(new(control.Info)))
		b.StopTimer()
		require.NoError(b, in.Close())
		_, _ = io.Copy(io.Discard, out)
		require.NoError(b, child.Wait())
		b.StartTimer()
	}
	require.Less(b, b.Elapsed()/time.Duration(b.N), 500*time.Millisecond)
}

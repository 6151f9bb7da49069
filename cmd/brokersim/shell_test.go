package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/cmd/internal/shell"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A session is a run of "brokersim up" that a test writes lines to.
type session struct {
	in        *io.PipeWriter
	out, errs *pipe
	servers   []string
	interrupt func()
	status    chan int
}

func start(t *testing.T, flags string) *session {
	ctx, interrupt := context.WithCancel(t.Context())
	t.Cleanup(interrupt)
	read, write := io.Pipe()
	t.Cleanup(func() { write.Close() })
	s := &session{write, &pipe{lines: make(chan string, 1000)}, &pipe{lines: make(chan string, 1000)}, nil, interrupt, make(chan int, 1)}
	args := strings.Fields(fmt.Sprintf("up --port %d --listen 127.0.0.1 %s", clustertest.FreePorts(t, 3), flags))
	go func() { s.status <- execute(ctx, args, read, s.out, s.errs) }()
	s.servers = strings.Split(strings.TrimPrefix(s.out.next(t), "bootstrap servers: "), ",")
	return s
}

func (s *session) send(t *testing.T, line string) {
	_, err := io.WriteString(s.in, line+"\n")
	require.NoError(t, err)
}

// waitFor reads output until a line contains words.
func (p *pipe) waitFor(t *testing.T, words string) {
	t.Helper()
	for !strings.Contains(p.next(t), words) {
	}
}

func (s *session) end(t *testing.T) {
	t.Helper()
	s.interrupt()
	select {
	case status := <-s.status:
		require.Zero(t, status, s.errs.String())
	case <-time.After(20 * time.Second):
		require.FailNow(t, "it does not end")
	}
}

func TestShell_KillsTheLeader(t *testing.T) {
	s := start(t, "-t orders:1:3")
	client := retryingClient(t, s.servers, kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond))
	leader := func() int32 {
		topics, err := kadm.NewClient(client).ListTopics(t.Context(), "orders")
		require.NoError(t, err)
		return topics["orders"].Partitions[0].Leader
	}
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("before")).FirstErr())
	old := leader()
	s.send(t, fmt.Sprintf("kill %d", old))
	s.out.waitFor(t, "orders-0: broker")
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("after")).FirstErr())
	require.NotEqual(t, old, leader())

	s.send(t, fmt.Sprintf("start broker-%d", old))
	s.out.waitFor(t, "ISR grows to {1,2,3}")
	s.end(t)
	require.Empty(t, s.errs.String())
}

func TestShell_NodeCommands(t *testing.T) {
	s := start(t, "-t orders:1:3")
	for _, c := range []struct{ line, shows string }{
		{"stop 1", "broker 1 is stopped"},
		{"start 1", "broker 1 is started"},
		{"poweroff broker 1", "broker 1 loses power"},
		{"  start   broker-1\r", "broker 1 is started"},
		{"pause coordinator-2", "coordinator 2 is paused"},
		{"resume coordinator 2", "coordinator 2 resumes"},
		{"isolate 3", "fault 1: broker 3 isolated"},
		{"pause 2", "broker 2 is paused"},
		{"heal", "broker 2 resumes"},
		{"Restart 2", "broker 2 is started"},
		{"kill coordinator-3", "coordinator 3 is killed"},
		{"dump", "coordinator-3  killed"},
		{"help", "broker-2 (or just 2)"},
	} {
		s.send(t, c.line)
		s.out.waitFor(t, c.shows)
	}
	s.end(t)
	require.Empty(t, s.errs.String())

	page, err := os.ReadFile("../../docs/cli.md")
	require.NoError(t, err)
	for _, v := range shell.Commands() {
		require.Contains(t, string(page), "| `"+v.Name, "docs/cli.md")
	}
}

func TestShell_ReportsBadCommandsAndKeepsRunning(t *testing.T) {
	s := start(t, "-t orders:1:3")
	s.send(t, "kill 2")
	s.send(t, "")
	for _, c := range []struct{ line, wantText string }{
		{"kill 2", "broker 2 is not running: it is killed"},
		{"pause 2", "broker-2 is killed"},
		{"start 1", "broker 1 is running already"},
		{"explode 2", `there is no command "explode"; help lists them`},
		{"kill", "broker-1, broker-2, broker-3, coordinator-1"},
		{"kill 4", `"4" is none of broker-1`},
		{"kill 1 3", `usage: kill NODE; unexpected "3"`},
		{"stop coordinator-1", "kill it instead"},
		{"heal 2", "no fault with the id 2 is in force"},
		{"dump 2", `unexpected "2"`},
		{"\x1b[2J\x00\xff", `"\x1b[2J\x00\xff"`},
		{strings.Repeat("kill 1 ", 1e5), "unexpected"},
	} {
		s.send(t, c.line)
		message := s.errs.next(t)
		require.Contains(t, message, c.wantText)
		require.Less(t, len(message), 200)
	}
	require.Equal(t, 12, strings.Count(s.errs.String(), "\n"), s.errs.String())

	require.NoError(t, s.in.Close())
	client := retryingClient(t, s.servers, kgo.DefaultProduceTopic("orders"))
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("x")).FirstErr())
	require.Empty(t, s.status, "the end of the input is not the end of the cluster")
	s.end(t)
}

// Without a coordinator, a broker waits half a minute for permission to shut down.
func TestShell_InterruptDoesNotWaitForACommand(t *testing.T) {
	s := start(t, "")
	for id := range 3 {
		s.send(t, fmt.Sprintf("kill coordinator-%d", id+1))
	}
	s.send(t, "stop 1")
	s.send(t, "dump")
	s.out.waitFor(t, "cluster ") // the stop still waits
	s.end(t)
}

// A stop waits for a coordinator, which a later line starts.
func TestShell_SlowCommandDoesNotBlockTheNext(t *testing.T) {
	s := start(t, "")
	for _, line := range []string{"kill coordinator-1", "kill coordinator-2", "stop 2", "start coordinator-1"} {
		s.send(t, line)
	}
	s.out.waitFor(t, "coordinator 1 is started")
	s.out.waitFor(t, "broker 2 is stopped after a controlled shutdown")
	s.end(t)
	require.Empty(t, s.errs.String())
}

func TestShell_ReplacesABroker(t *testing.T) {
	dir := t.TempDir()
	s := start(t, "-n 1 --coordinators 1 -t orders:1:1 --data-dir "+dir)
	s.send(t, "decommission 1")
	s.errs.waitFor(t, "too few brokers")
	s.send(t, "decommission coordinator-1")
	s.errs.waitFor(t, "only brokers")
	s.send(t, "add east")
	s.out.waitFor(t, "address of broker-2: 127.0.0.1:")
	s.send(t, "decommission 1")
	s.out.waitFor(t, "decommissioned")
	s.end(t)

	s = start(t, "--data-dir "+dir)
	require.Len(t, s.servers, 1)
	s.end(t)
}

func TestUp_ReadsAScriptAsEditorsSaveIt(t *testing.T) {
	script := "produce orders {\"id\": 2} a #1 # three records\n# a comment\nheal # nothing\nconsume orders -f <%v>\nquit\n"
	for name, input := range map[string]string{
		"BOM and CRLF": "\ufeff" + strings.ReplaceAll(script, "\n", "\r\n"),
		"CR":           strings.ReplaceAll(script, "\n", "\r"),
		"UTF-16":       "\xff\xfe" + strings.Join(strings.Split(script, ""), "\x00") + "\x00",
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, "-n 1 --coordinators 1 -t orders:1:1")
			_, err := io.WriteString(s.in, input)
			require.NoError(t, err)
			s.out.waitFor(t, "stopping")
			s.end(t)
			require.Contains(t, s.out.String(), "\n<{\"id\": 2}><a><#1>\n")
			require.Empty(t, s.errs.String())
		})
	}
}

func TestUp_ReportsDamagedUTF16(t *testing.T) {
	s := start(t, "-n 1 --coordinators 1")
	s.send(t, "\xff\xfe\x00\xdca\x00")
	s.errs.waitFor(t, "the input is UTF-16")
	s.end(t)
}

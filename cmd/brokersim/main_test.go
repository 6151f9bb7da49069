package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestWrongCommandLinesGetOneClearLineAndStatusTwo(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	port := strconv.Itoa(taken.Addr().(*net.TCPAddr).Port)

	for _, c := range []struct {
		args     string
		wantText string
	}{
		{"up --port " + port + " -n 1", port},
		{"up -n 0", "broker"},
		{"up -n many", "many"},
		{"up --coordinators 2", "1, 3 or 5"},
		{"up --controllers 2", "1, 3 or 5"},
		{"up --feature transaction.version", "name=level"},
		{"up --feature transaction.version=3", "the levels are 0 to 2"},
		{"up -t orders", "name:partitions:replicas"},
		{"up -t orders:x:2", `"x" is not a number of partitions`},
		{"up -t orders:3:y", `"y" is not a number of replicas`},
		{"up -t orders:3:9", "orders"},
		{"up -t or/ders:3:1", "or/ders"},
		{"up -c retention", "retention"},
		{"up -c no.such.config=1", "no.such.config"},
		{"up -c num.partitions=few", "few"},
		{"up --timescale 0", "imescale"},
		{"up --listen 192.0.2.1", "192.0.2.1"},
		{"up --port 70000", "70000"},
		{"up --data-dir /dev/null", "/dev/null"},
		{"up --listener docker", "want name=host[:port], such as docker=host.docker.internal:19092"},
		{"up --listener =localhost", "name it with"},
		{"up --listener docker=", "name the advertised host"},
		{"up --listener docker=localhost:9093", "overlap with 9092 to 9094 of CLIENTS; name another one, such as 9095"},
		{"up --listener docker=localhost@", "is not an address to listen on"},
		{"up --listener docker=localhost@there", `"there" is not an address to listen on`},
		{"up --nonsense", "--nonsense"},
		{"up now", "now"},
		{"up --sasl --user ann secret", "write a user as one argument"},
		{"down", "down"},
	} {
		t.Run(c.args, func(t *testing.T) {
			var out, errs bytes.Buffer
			status := execute(t.Context(), strings.Fields(c.args), strings.NewReader(""), &out, &errs)
			require.Equal(t, 2, status, errs.String())
			require.Equal(t, 1, strings.Count(errs.String(), "\n"), "one line: %s", errs.String())
			require.Contains(t, errs.String(), c.wantText)
			require.Equal(t, 1, strings.Count(errs.String(), "brokersim: "), "%s", errs.String())
			require.Empty(t, out.String())
		})
	}
}

func TestUpServesClientsUntilItIsInterrupted(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	out := &pipe{lines: make(chan string, 1000)}
	var errs bytes.Buffer
	status := make(chan int, 1)
	port := clustertest.FreePorts(t, 6)
	go func() {
		args := fmt.Sprintf("up --port %d -t orders:3:2 --listener docker=localhost@127.0.0.1", port)
		status <- execute(ctx, strings.Fields(args), strings.NewReader(""), out, &errs)
	}()

	first := out.next(t)
	require.True(t, strings.HasPrefix(first, "bootstrap servers: "), first)
	require.Equal(t, fmt.Sprintf("bootstrap servers of docker: localhost:%d,localhost:%d,localhost:%d", port+3, port+4, port+5), out.next(t))
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(strings.TrimPrefix(first, "bootstrap servers: "), ",")...))
	require.NoError(t, err)
	defer client.Close()
	topics, err := kadm.NewClient(client).ListTopics(t.Context(), "orders")
	require.NoError(t, err)
	require.Len(t, topics["orders"].Partitions, 3)
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr())

	interrupt()
	require.Equal(t, 0, <-status, errs.String())
	require.Contains(t, out.String(), "orders")
}

// A pipe passes on what is written to it line by line.
type pipe struct {
	mu    sync.Mutex
	all   bytes.Buffer
	rest  string
	lines chan string
}

func (p *pipe) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all.Write(b)
	p.rest += string(b)
	for {
		line, rest, ok := strings.Cut(p.rest, "\n")
		if !ok {
			return len(b), nil
		}
		p.rest = rest
		p.lines <- line
	}
}

func (p *pipe) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.all.String()
}

func (p *pipe) next(t *testing.T) string {
	select {
	case line := <-p.lines:
		return line
	case <-time.After(20 * time.Second):
		require.FailNow(t, "nothing more was printed", p.String())
		return ""
	}
}

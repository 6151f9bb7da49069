package bench

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var scale = flag.Float64("growth", 0, "run TestGrowth, with its workloads multiplied by this factor; 0 skips it")

// maxGrowth is the largest allowed increase in CPU time per unit of work when the work grows tenfold.
const maxGrowth = 1.6

// TestGrowth runs each workload at its usual size and at ten times that size. It fails if the CPU time of
// `brokersim up` grows much faster than the work.
func TestGrowth(t *testing.T) {
	if *scale == 0 {
		t.Skip("takes long: see README.md")
	}
	command := filepath.Join(t.TempDir(), "brokersim")
	built, err := exec.CommandContext(t.Context(), "go", "build", "-o", command, "../cmd/brokersim").CombinedOutput()
	require.NoError(t, err, "%s", built)
	for _, row := range []struct {
		work  string
		usual int
		on    string
		do    func(g *growthRun, n int)
	}{
		{"topics, one by one", 200, "memory", (*growthRun).topics},
		{"partitions", 1000, "memory", (*growthRun).partitions},
		{"partitions", 100, "disk", func(g *growthRun, n int) { g.partitions(n); g.restart(syscall.SIGINT) }},
		{"groups that commit", 200, "memory", (*growthRun).commits},
		{"groups with a member", 100, "memory", (*growthRun).groups},
		{"members of a group", 100, "memory", (*growthRun).members},
		{"clients", 10, "memory", (*growthRun).clients},
		{"records", 200_000, "disk", func(g *growthRun, n int) { g.records(n); g.restart(syscall.SIGKILL) }},
	} {
		t.Run(row.work+" on "+row.on, func(t *testing.T) {
			usual, tenfold := max(1, int(float64(row.usual)**scale)), max(1, int(10*float64(row.usual)**scale))
			few, many := measureGrowth(t, command, row.on, usual, row.do), measureGrowth(t, command, row.on, tenfold, row.do)
			for i, step := range few {
				growth := many[i].took.Seconds() / step.took.Seconds() * float64(usual) / float64(tenfold)
				t.Logf("%-20s %-8s%8d: %7.3f s%9d: %7.3f s   grows %.2f times as fast as the work", row.work, step.name, usual, step.took.Seconds(), tenfold, many[i].took.Seconds(), growth)
				assert.LessOrEqual(t, growth, maxGrowth, "%s: %s", row.work, step.name)
			}
		})
	}
}

// A growthRun runs one workload against `brokersim up` in a child process.
type growthRun struct {
	testing.TB
	command []string
	process *exec.Cmd
	addrs   []string
	steps   []step
}

// A step is one part of a workload, with the CPU time that it took.
type step struct {
	name string
	took time.Duration
}

func measureGrowth(t *testing.T, command, on string, n int, do func(*growthRun, int)) []step {
	g := &growthRun{TB: t, command: []string{command, "up", "--port", "0", "--listen", "127.0.0.1"}}
	if on == "disk" {
		g.command = append(g.command, "--data-dir", t.TempDir())
	}
	g.start()
	do(g, n)
	g.end(syscall.SIGINT)
	return g.steps
}

func (g *growthRun) start() {
	g.process = exec.CommandContext(g.Context(), g.command[0], g.command[1:]...)
	out, err := g.process.StdoutPipe()
	require.NoError(g, err)
	require.NoError(g, g.process.Start())
	lines := bufio.NewScanner(out)
	require.True(g, lines.Scan(), "it did not start")
	g.addrs = strings.Split(strings.TrimPrefix(lines.Text(), "bootstrap servers: "), ",")
	go func() {
		for lines.Scan() { // so that it never blocks on its output
		}
	}()
}

func (g *growthRun) end(signal syscall.Signal) {
	require.NoError(g, g.process.Process.Signal(signal))
	err := g.process.Wait()
	require.Equal(g, signal == syscall.SIGKILL, err != nil, "%v", err)
}

// cpuTime returns the CPU time that the child process has used so far.
func (g *growthRun) cpuTime() time.Duration {
	clock := ^g.process.Process.Pid<<3 | 2 // as clock_getcpuclockid(3) makes it
	var now syscall.Timespec
	_, _, failed := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&now)), 0)
	require.Zero(g, failed)
	return time.Duration(now.Nano())
}

func (g *growthRun) step(name string, do func()) {
	before := g.cpuTime()
	do()
	g.steps = append(g.steps, step{name, g.cpuTime() - before})
}

// restart restarts the process, and records as a step the CPU time that the new process uses until it serves clients.
func (g *growthRun) restart(signal syscall.Signal) {
	g.end(signal)
	g.start()
	g.steps = append(g.steps, step{"restart", g.cpuTime()})
}

func (g *growthRun) Addrs() []string { return g.addrs }

func (g *growthRun) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, addr)
}

func (g *growthRun) client(opts ...kgo.Opt) *kgo.Client {
	client := newClient(g, g, append(opts, tuned()...)...)
	g.Cleanup(client.Close)
	return client
}

// createTopic creates a topic with three replicas.
func (g *growthRun) createTopic(admin *kadm.Client, name string, partitions int) {
	_, err := admin.CreateTopic(g.Context(), int32(partitions), 3, nil, name)
	require.NoError(g, err)
}

func (g *growthRun) topics(n int) {
	admin := kadm.NewClient(g.client())
	g.step("make", func() {
		for i := range n {
			g.createTopic(admin, fmt.Sprint("topic-", i), 1)
		}
	})
}

func (g *growthRun) partitions(n int) {
	writer := g.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	g.step("make", func() {
		g.createTopic(kadm.NewClient(writer), topic, n)
		sendEvenly(g, writer, []byte("one each"), n, n)
	})
}

func (g *growthRun) commits(n int) {
	g.createTopic(kadm.NewClient(g.client()), topic, 1)
	require.NotEmpty(g, groupCoordinatorAddr(g, g, group)) // __consumer_offsets is there
	g.step("commit", func() {
		for i := range n {
			m := newMembers(g, g, fmt.Sprint("group-", i), 1)[0]
			m.generation, m.owns = -1, []int32{0} // commit without being a member
			require.NoError(g, m.commit(g.Context(), "done"))
			m.conn.Close()
		}
	})
}

func (g *growthRun) groups(n int) {
	require.NotEmpty(g, groupCoordinatorAddr(g, g, group))
	g.step("join", func() {
		for i := range n {
			joinAll(g, newMembers(g, g, fmt.Sprint("group-", i), 1))
		}
	})
}

func (g *growthRun) members(n int) {
	members := newMembers(g, g, group, n)
	g.step("join", func() { joinAll(g, members) })
}

// clients has each client write to a partition of its own, and read it.
func (g *growthRun) clients(n int) {
	const records = 1000
	g.createTopic(kadm.NewClient(g.client()), topic, n)
	g.step("work", func() {
		var all sync.WaitGroup
		for i := range n {
			all.Go(func() {
				from := map[string]map[int32]kgo.Offset{topic: {int32(i): kgo.NewOffset().AtStart()}}
				client := g.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ConsumePartitions(from))
				for range records {
					client.Produce(g.Context(), &kgo.Record{Partition: int32(i), Value: make([]byte, 100)}, nil)
				}
				receive(g, client, records)
			})
		}
		all.Wait()
	})
}

func (g *growthRun) records(n int) {
	g.createTopic(kadm.NewClient(g.client()), topic, 3)
	g.step("write", func() { send(g, g.client(), make([]byte, 100), n) })
	g.step("read", func() { receive(g, g.client(kgo.ConsumeTopics(topic)), n) })
}

func receive(g *growthRun, client *kgo.Client, records int) {
	for got := 0; got < records; {
		fetches := client.PollFetches(g.Context())
		require.NoError(g, fetches.Err())
		got += fetches.NumRecords()
	}
}

// Command byhand runs the same failover scenario with each installed client, and prints a table of the results. While
// the client writes with each of its codecs and a group of two members reads, a partition's leader is killed and
// restarted.
//
//	go run ./byhand            # in the directory compat
//	go run ./byhand kafkajs    # one client
//
// Each client is a script of this directory that is called with a bootstrap server, a topic and a
// group. It writes until its standard input ends, waits until it has read what was acknowledged,
// and prints a last line with its version and the counts.
package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
)

// clients are the commands that run each script.
var clients = []client{
	{name: "kcat", command: []string{"./kcat.sh"}},
	{name: "confluent-kafka", command: []string{"python3", "confluent.py"}},
	{name: "kafka-python", command: []string{"python3", "kafka_python.py"}},
	{name: "aiokafka", command: []string{"python3", "aio.py"}},
	{name: "kafkajs", command: []string{"node", "kafkajs.js"}},
	{name: "@platformatic/kafka", command: []string{"node", "platformatic.js"}, keepGroupCoordinator: true},
	{name: "kafka-clients", command: []string{"./java.sh"}},
}

type client struct {
	name                 string
	command              []string
	keepGroupCoordinator bool // do not kill the group coordinator, because the client's process would exit
}

func main() {
	fmt.Println("| client | version | codecs | acked | read | lost | doubled |")
	fmt.Println("|---|---|---|---|---|---|---|")
	for _, c := range clients {
		if len(os.Args) > 1 && !slices.Contains(os.Args[1:], c.name) {
			continue
		}
		row, err := c.run()
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", c.name, err)
			continue
		}
		fmt.Printf("| %s | %s |\n", c.name, row)
	}
}

// summaryLine matches the last line that a script prints.
var summaryLine = regexp.MustCompile(`(?m)^\S+ (.*) codecs=(\S+) acked=(\d+) read=(\d+) lost=(\d+) doubled=(\d+)\s*\z`)

// run runs the client's script against a new cluster, and returns its row of the table.
func (cl client) run() (row string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	c, err := brokersim.New(ctx, brokersim.Ports(22100), brokersim.Topic("orders", 3, 3, "min.insync.replicas=2"))
	if err != nil {
		return "", err
	}
	defer c.Close()
	var output bytes.Buffer
	script := exec.CommandContext(ctx, cl.command[0], append(cl.command[1:], c.Addrs()[0], "orders", "billing")...)
	_, file, _, _ := runtime.Caller(0)
	script.Dir, script.Stdout, script.Stderr = filepath.Dir(file), &output, &output
	input, err := script.StdinPipe()
	if err != nil {
		return "", err
	}
	if err := script.Start(); err != nil {
		return "", err
	}
	ended := make(chan error, 1)
	go func() {
		ended <- script.Wait()
		cancel() // nothing more will be written
	}()
	failed := failover(ctx, c, cl.keepGroupCoordinator)
	input.Close()
	if err := <-ended; err != nil || failed != nil {
		return "", fmt.Errorf("%w: %s", cmp.Or(err, failed), tail(output.String()))
	}
	counts := summaryLine.FindStringSubmatch(output.String())
	if counts == nil {
		return "", fmt.Errorf("the script printed no summary line: %s", output.String())
	}
	return strings.Join(counts[1:], " | "), nil
}

// failover kills and restarts a partition's leader while the client runs. That broker is also the group coordinator,
// unless keepGroupCoordinator is set.
func failover(ctx context.Context, c *brokersim.Cluster, keepGroupCoordinator bool) error {
	if err := cmp.Or(c.Wait(ctx, brokersim.GroupStable("billing", 2)), awaitProgress(ctx, c)); err != nil {
		return err
	}
	p := victim(c.Snapshot(), keepGroupCoordinator)
	old := c.Leader("orders", p)
	for _, step := range []func() error{
		old.Kill,
		func() error { return c.Wait(ctx, brokersim.NewLeader("orders", p, old.ID())) },
		func() error { return awaitProgress(ctx, c) },
		old.Start,
		func() error { return c.Wait(ctx, brokersim.FullISR()) },
		func() error { return awaitProgress(ctx, c) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// victim returns the partition that the group coordinator leads or, with keepGroupCoordinator, one that it does not.
// Each of the three brokers leads a partition.
func victim(s brokersim.Snapshot, keepGroupCoordinator bool) int32 {
	groups := slices.IndexFunc(s.Groups, func(g brokersim.GroupState) bool { return g.ID == "billing" })
	return s.Partitions[slices.IndexFunc(s.Partitions, func(p brokersim.PartitionState) bool {
		return p.Topic == "orders" && (p.Leader == s.Groups[groups].Broker) != keepGroupCoordinator
	})].Partition
}

// awaitProgress waits until every partition has 200 more records.
func awaitProgress(ctx context.Context, c *brokersim.Cluster) error {
	var all []brokersim.Cond
	for _, p := range c.Snapshot().Partitions {
		if p.Topic == "orders" {
			all = append(all, brokersim.Committed(p.Topic, p.Partition, p.HighWatermark+200))
		}
	}
	return c.Wait(ctx, brokersim.All(all...))
}

func tail(text string) string { return text[max(0, len(text)-4000):] }

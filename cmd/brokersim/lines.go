package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
)

// While it runs, "brokersim up" reads lines such as "kill 2" from its standard input, and does what
// they say. What a line causes shows in the narration, so only a line that cannot be carried out is
// answered, on standard error.

// A verb is what a line can begin with. It acts on the node that the line names next, or on the
// whole cluster.
type verb struct {
	name    string
	means   string
	node    func(node) error                          // nil: it takes no node
	cluster func(c *brokersim.Cluster, out io.Writer) // nil: it takes a node, or words

	takes string // the words, as help shows them
	words func(c *brokersim.Cluster, words []string, out io.Writer) error
}

// verbs is a function because "help" lists them all, itself included.
func verbs() []verb {
	return []verb{
		{name: "kill", means: "end the process at once; its port refuses connections", node: node.Kill},
		{name: "stop", means: "shut a broker down in an orderly way; it hands over what it leads", node: stop},
		{name: "poweroff", means: "cut the power: nobody is told, and what was not synced is lost", node: node.PowerOff},
		{name: "pause", means: "hold the process, as SIGSTOP does", node: pause},
		{name: "resume", means: "let a paused process go on", node: resume},
		{name: "isolate", means: "cut a node off from all other nodes, but not from clients", node: isolate},
		{name: "start", means: "start a node that is down, with the same address and disk", node: node.Start},
		{name: "add", means: "add a broker, in a rack if one is named, and print its address", takes: " [RACK]", words: add},
		{name: "decommission", means: "move everything away from a broker, and take it out for good", node: decommission},
		{name: "heal", means: "end every isolation and every pause", cluster: heal},
		{name: "dump", means: "print the state of the cluster", cluster: (*brokersim.Cluster).Dump},
		{name: "help", means: "print this list", cluster: help},
	}
}

// A node is a broker or a coordinator node.
type node interface {
	Name() string
	Process() brokersim.Process
	Start() error
	Kill() error
	PowerOff() error
	Pause()
	Resume()
	Isolate() *brokersim.Fault
}

func stop(n node) error {
	b, ok := n.(*brokersim.Broker)
	if !ok {
		return fmt.Errorf("%s has nothing to hand over: kill it instead", n.Name())
	}
	return b.Stop()
}

func add(c *brokersim.Cluster, words []string, out io.Writer) error {
	if len(words) > 1 {
		return fmt.Errorf("add takes one rack at most, not %.40q", strings.Join(words, " "))
	}
	b, err := c.AddBroker(brokersim.InRack(strings.Join(words, "")))
	if b != nil {
		fmt.Fprintf(out, "address of %s: %s\n", b.Name(), b.Addr())
	}
	return err
}

func decommission(n node) error {
	b, ok := n.(*brokersim.Broker)
	if !ok {
		return fmt.Errorf("%s belongs to the quorum for life: only brokers can be decommissioned", n.Name())
	}
	return b.Decommission()
}

func pause(n node) error {
	n.Pause()
	return expect(n, brokersim.Paused)
}

func resume(n node) error {
	n.Resume()
	return expect(n, brokersim.Running)
}

// expect fails if a node is not in that state: Pause and Resume do not say that the node is down.
func expect(n node, want brokersim.Process) error {
	if state := n.Process(); state != want {
		return fmt.Errorf("%s is %s, and so cannot be %s", n.Name(), state, want)
	}
	return nil
}

func isolate(n node) error { return n.Isolate().Err() }

func heal(c *brokersim.Cluster, _ io.Writer) { c.Heal() }

func help(c *brokersim.Cluster, out io.Writer) {
	var text strings.Builder
	for _, v := range verbs() {
		object := v.takes
		if v.node != nil {
			object = " NODE"
		}
		fmt.Fprintf(&text, "%-17s  %s\n", v.name+object, v.means)
	}
	fmt.Fprintf(out, "%sNODE is one of %s; 2 is short for broker-2\n", text.String(), strings.Join(names(c), ", "))
}

// lines passes on what in says, line by line, until in or ctx ends. Its goroutine has no owner that
// waits for it: nothing but input ends a Read of a terminal. So it only reads. It never touches the
// cluster, and ends at the latest with the process.
func lines(ctx context.Context, in io.Reader) <-chan string {
	read := make(chan string)
	go func() {
		defer close(read)
		r := bufio.NewReader(in)
		for {
			line, err := readLine(r)
			if err != nil {
				return
			}
			select {
			case read <- line:
			case <-ctx.Done():
				return
			}
		}
	}()
	return read
}

// readLine returns the next line. Of one that does not fit into r's buffer, the rest is skipped.
func readLine(r *bufio.Reader) (string, error) {
	b, more, err := r.ReadLine()
	line := string(b)
	for more && err == nil {
		_, more, err = r.ReadLine()
	}
	return line, err
}

// turn is how long a line has before the next one is carried out beside it. A broker that stops may
// wait for a coordinator that only a later line starts.
const turn = 200 * time.Millisecond

// obey carries out one line after the other, until there are no more or ctx ends. It returns when all
// of them are done.
func obey(ctx context.Context, c *brokersim.Cluster, lines <-chan string, out, errs io.Writer) {
	var underWay sync.WaitGroup
	defer underWay.Wait()
	for {
		select {
		case line, ok := <-lines:
			if !ok || ctx.Err() != nil {
				return
			}
			done := make(chan struct{})
			underWay.Go(func() {
				defer close(done)
				if err := carryOut(c, line, out); err != nil && ctx.Err() == nil {
					complain(errs, err)
				}
			})
			select {
			case <-done:
			case <-time.After(turn):
			}
		case <-ctx.Done():
			return
		}
	}
}

func carryOut(c *brokersim.Cluster, line string, out io.Writer) error {
	words := strings.Fields(line)
	if len(words) == 0 {
		return nil
	}
	all := verbs()
	i := slices.IndexFunc(all, func(v verb) bool { return v.name == words[0] })
	if i < 0 {
		return fmt.Errorf("there is no command %.40q; help lists them", words[0])
	}
	v, object := all[i], strings.Join(words[1:], "-") // "broker 2", as the narration says, is broker-2
	if v.words != nil {
		return v.words(c, words[1:], out)
	}
	if v.node == nil {
		if object != "" {
			return fmt.Errorf("%s stands alone, without %.40q", v.name, object)
		}
		v.cluster(c, out)
		return nil
	}
	n := find(c, object)
	if n == nil {
		return fmt.Errorf("%s what? %.40q is none of %s", v.name, object, strings.Join(names(c), ", "))
	}
	return v.node(n)
}

// find returns the node with that name, and nil if there is none. A number means a broker.
func find(c *brokersim.Cluster, name string) node {
	for _, n := range nodes(c) {
		if n.Name() == name || n.Name() == "broker-"+name {
			return n
		}
	}
	return nil
}

func names(c *brokersim.Cluster) (names []string) {
	for _, n := range nodes(c) {
		names = append(names, n.Name())
	}
	return names
}

func nodes(c *brokersim.Cluster) (nodes []node) {
	for _, b := range c.Brokers() {
		nodes = append(nodes, b)
	}
	for _, n := range c.Coordinator().Nodes() {
		nodes = append(nodes, n)
	}
	return nodes
}

package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/fold"
	"github.com/brokersim/brokersim/internal/nearest"
)

// While it runs, "brokersim up" reads lines such as "kill 2" from its standard input, and does what
// they say. What a line causes shows in the narration, so only a line that cannot be carried out is
// answered, on standard error.

// A verb is what a line can begin with.
type verb struct {
	name  string
	takes string // the words after it, as help shows them
	means string
	do    func(*phrase) error
}

func (v verb) usage() string { return strings.TrimSpace(v.name + " " + v.takes) }

// verbs returns the lines that break and mend the cluster.
func verbs() []verb {
	return []verb{
		{"kill", "NODE", "end the process at once; its port refuses connections", onNode(node.Kill)},
		{"stop", "NODE", "shut a broker down; it first hands over what it leads", onNode(stop)},
		{"poweroff", "NODE", "cut the power: nobody is told, and what was not synced is lost", onNode(node.PowerOff)},
		{"pause", "NODE", "hold the process, as SIGSTOP does", onNode(pause)},
		{"resume", "NODE", "let a paused process go on", onNode(resume)},
		{"start", "NODE", "start a node that is down, with the same address and disk", onNode(node.Start)},
		{"restart", "NODE", "stop a node if it is up, and start it", onNode(restart)},
		{"add", "[RACK]", "add a broker, and print its address", add},
		{"decommission", "NODE", "move everything away from a broker, and take it out for good", onNode(decommission)},

		{"slow", "disk NODE [TIME [TIME]]", "each write and each sync takes 3s, or as long as you say", slowDisk},
		{"full", "disk NODE", "the disk has no space left", fullDisk},
		{"fail", "disk NODE", "each write fails, and the node gives up", failDisk},
		{"wipe", "disk NODE", "give a broker that is down an empty disk", wipeDisk},
		{"rot", "NODE PARTITION [50%]", "flip one bit, that far into a replica's log", rot},

		{"isolate", "NODE", "cut a node off from all other nodes, but not from clients", onNode(isolate)},
		{"cut", "SIDE [SIDE]", "nothing arrives, and nobody is told: cut 1 2,3", cut},
		{"oneway", "SIDE [SIDE]", "nothing gets from the first side to the second", oneWay},
		{"latency", "SIDE [SIDE] TIME [JITTER]", "everything arrives later: latency 2 200ms", latency},
		{"bandwidth", "SIDE [SIDE] BYTES", "only so much passes in a second: bandwidth 1 clients 64KB", bandwidth},
		{"loss", "SIDE [SIDE] CHANCE", "each second, connections may be reset: loss 1 30%", loss},
		{"intercept", "SIDE SIDE API ACTION", "meddle with requests: intercept clients 1 Produce drop-response", intercept},
		{"failnext", "NODE API ERROR [COUNT]", "answer with an error: failnext 1 Produce NOT_ENOUGH_REPLICAS", failNext},

		{"heal", "", "end every fault of disks and network, and every pause", alone(func(p *phrase) { p.c.Heal() })},
		{"dump", "", "print the state of the cluster", alone(func(p *phrase) { p.c.Dump(p.out) })},
	}
}

// allVerbs adds the lines that are about the desk.
func allVerbs() []verb {
	return append(verbs(),
		verb{"watch", "[TOPIC]", "keep a table of the replicas in sight", watch},
		verb{"unwatch", "", "put that table away", unwatch},
		verb{"glossary", "[WORD]", "explain a word, such as ISR", func(p *phrase) error { return explain(p.out, p.words) }},
		verb{"help", "[VERB]", "print this list, or what there is on one verb", help},
		verb{"quit", "", "stop the cluster, as Ctrl-C does", quit},
	)
}

// alone makes a verb that takes no words.
func alone(do func(*phrase)) func(*phrase) error {
	return func(p *phrase) error {
		err := p.end()
		if err == nil {
			do(p)
		}
		return err
	}
}

// carryOut does what a line from the control door says.
func carryOut(c *brokersim.Cluster, line string, out io.Writer) error {
	return (&phrase{c: c, out: out, words: strings.Fields(line)}).carryOut()
}

func (p *phrase) carryOut() (err error) {
	if len(p.words) == 0 {
		return nil
	}
	if p.verb, err = p.readVerb(); err != nil {
		return err
	}
	return p.verb.do(p)
}

var synonyms = map[string]string{"exit": "quit", "?": "help"}

func (p *phrase) readVerb() (verb, error) {
	word := p.next()
	var names []string
	for _, v := range allVerbs() {
		if name := strings.ToLower(word); v.name == name || v.name == synonyms[name] {
			return v, nil
		}
		names = append(names, v.name)
	}
	for _, cmd := range p.desk.commands() {
		names = append(names, cmd.Name())
	}
	return verb{}, fmt.Errorf("there is no command %.40q; help lists them%s", word, nearest.Hint(word, names))
}

// legend explains the capitals of the verbs' usages.
var legend = [][2]string{
	{"NODE", "broker-2, coordinator-1, active (the coordinator's active node), leader orders-0 or follower orders-0; 2 is short for broker-2"},
	{"SIDE", "nodes, clients, brokers or coordinators, with commas; left out, it is everybody else"},
	{"ACTION", "delay TIME, answer ERROR, hold-request, hold-response, drop-request or drop-response"},
}

func help(p *phrase) error {
	const row = "%-33s  %s\n"
	var text strings.Builder
	listed, commands := allVerbs(), p.desk.commands()
	if len(p.words) > 0 {
		if p.desk.command(p.peek()) != nil {
			return p.desk.carryOut(strings.Join(p.words, " ") + " --help")
		}
		v, err := p.readVerb()
		if err != nil {
			return err
		}
		listed, commands = []verb{v}, nil
	}
	for _, v := range listed {
		fmt.Fprintf(&text, row, v.usage(), v.means)
	}
	for _, cmd := range commands {
		fmt.Fprintf(&text, row, cmd.Name()+" ...", strings.ToLower(cmd.Short[:1])+cmd.Short[1:])
	}
	for _, l := range legend {
		if strings.Contains(text.String(), l[0]) {
			fmt.Fprintf(&text, "  %-6s  %s\n", l[0], l[1])
		}
	}
	_, err := io.WriteString(p.out, fold.Text(text.String(), fold.Columns))
	return err
}

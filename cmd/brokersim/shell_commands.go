package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
	"github.com/brokersim/brokersim/internal/base/fold"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

// While it runs, "brokersim up" reads shell commands such as "kill 2" from its standard input and executes them.
// The effects of a command appear in the narration, so the shell prints no confirmation. It reports a command
// that fails on standard error.

// A shellCommand describes one command of the shell, such as "kill".
type shellCommand struct {
	name    string
	params  string // the arguments, as "help" shows them
	summary string
	do      func(*commandParser) error
}

func (v shellCommand) usage() string { return strings.TrimSpace(v.name + " " + v.params) }

// takesNames reports whether an argument may be a name or a password that contains white space.
func (v shellCommand) takesNames() bool {
	return slices.ContainsFunc([]string{"USER", "ACL", "CONDITION", "RACK"}, func(param string) bool { return strings.Contains(v.params, param) })
}

// clusterCommands returns the commands that inject faults into the cluster, repair it or print its state.
func clusterCommands() []shellCommand {
	return append([]shellCommand{
		{"kill", "NODE", "end the process at once; its port refuses connections", onNode(node.Kill)},
		{"stop", "NODE", "shut a broker down gracefully; it first moves its leaderships", onNode(stop)},
		{"poweroff", "NODE", "cut the power: peers are not notified, and unsynced data is lost", onNode(node.PowerOff)},
		{"pause", "NODE", "suspend the process, as SIGSTOP does", onNode(pause)},
		{"resume", "NODE", "resume a paused process", onNode(resume)},
		{"start", "NODE", "start a node that is down, with the same address and disk", onNode(node.Start)},
		{"restart", "NODE", "stop a node if it is up, and start it", onNode(restart)},
		{"add", "[RACK]", "add a broker, and print its address", add},
		{"decommission", "NODE", "move all replicas off a broker, and remove it permanently", onNode(decommission)},
		{"rocketmq", "kill|start", "kill the RocketMQ gateway, or start it again", rocketMQ},

		{"slow", "disk NODE [TIME [TIME]]", "each write and each sync takes 3s, or the given times", slowDisk},
		{"full", "disk NODE", "the disk has no space left", fullDisk},
		{"fail", "disk NODE", "each write fails, which makes the node fail", failDisk},
		{"wipe", "disk NODE", "give a broker that is down an empty disk", wipeDisk},
		{"rot", "NODE PARTITION [50%]", "flip one bit at that position in a replica's log", rot},

		{"isolate", "NODE", "cut a node off from all other nodes, but not from clients", onNode(isolate)},
		{"cut", "SIDE [SIDE]", "silently block traffic in both directions: cut 1 2,3", cut},
		{"oneway", "SIDE [SIDE]", "block traffic from the first side to the second", oneWay},
		{"latency", "SIDE [SIDE] TIME [JITTER]", "delay all traffic: latency 2 200ms", latency},
		{"bandwidth", "SIDE [SIDE] BYTES", "limit the bytes per second: bandwidth 1 clients 64KB", bandwidth},
		{"loss", "SIDE [SIDE] CHANCE", "each second, connections may be reset: loss 1 30%", loss},
		{"intercept", "SIDE SIDE API ACTION", "tamper with requests: intercept clients 1 Produce drop-response", intercept},
		{"failnext", "NODE API ERROR [COUNT]", "respond with an error: failnext 1 Produce NOT_ENOUGH_REPLICAS", failNext},

		{"heal", "", "remove all faults, and resume paused nodes", withoutArgs(func(p *commandParser) { p.c.Heal() })},
		{"dump", "", "print the state of the cluster", withoutArgs(func(p *commandParser) { p.c.Dump(p.out) })},
		{"wait", "CONDITION [TIME]", "wait 30s or that long for a condition: wait leader orders-0", wait},
	}, securityCommands()...)
}

// allShellCommands returns clusterCommands and the commands that control the shell itself.
func allShellCommands() []shellCommand {
	return append(clusterCommands(),
		shellCommand{"sleep", "TIME", "pause a script: sleep 2s", sleep},
		shellCommand{"watch", "[TOPIC]", "show a live table of the replicas", watch},
		shellCommand{"unwatch", "", "hide the table of replicas", unwatch},
		shellCommand{"glossary", "[WORD]", "explain a word, such as ISR", func(p *commandParser) error { return printGlossary(p.out, p.words) }},
		shellCommand{"help", "[COMMAND]", "print this list, or the help for one command", help},
		shellCommand{"quit", "", "stop the cluster, as Ctrl-C does", quit},
	)
}

// withoutArgs returns the implementation of a command that takes no arguments.
func withoutArgs(do func(*commandParser)) func(*commandParser) error {
	return func(p *commandParser) error {
		err := p.end()
		if err == nil {
			do(p)
		}
		return err
	}
}

// executeLine executes a line from the shell, the viewer or the control API. The args follow the line's words.
func (p *commandParser) executeLine(line string, args ...string) error {
	words, err := splitWords(line)
	if err != nil {
		return fmt.Errorf("%.60q: %w", control.Command{Line: line}, err)
	}
	p.words = append(words, args...)
	return p.execute()
}

func (p *commandParser) execute() (err error) {
	if len(p.words) == 0 {
		return nil
	}
	if cmd := clientCommand(p.c, p.peek()); cmd != nil {
		return p.executeClient(cmd)
	}
	if p.command, err = p.readCommand(); err != nil {
		return err
	}
	if !p.command.takesNames() { // a user may quote several words together, as in: brokersim kill "leader orders-0"
		p.words = splitAtSpaces(p.words)
	}
	return p.command.do(p)
}

func splitAtSpaces(words []string) []string { return strings.Fields(strings.Join(words, " ")) }

// splitNextWord replaces the next word by its own words. It serves commands whose arguments a user may quote as a whole.
func (p *commandParser) splitNextWord() {
	if words, err := splitWords(p.peek()); err == nil && len(words) > 1 {
		p.words = append(words, p.words[1:]...)
	}
}

var synonyms = map[string]string{"exit": "quit", "?": "help"}

func (p *commandParser) readCommand() (shellCommand, error) {
	word := p.next()
	var names []string
	for _, v := range allShellCommands() {
		if name := strings.ToLower(word); v.name == name || v.name == synonyms[name] {
			return v, nil
		}
		names = append(names, v.name)
	}
	for _, cmd := range clientCommands(p.c) {
		names = append(names, cmd.Name())
	}
	return shellCommand{}, fmt.Errorf("there is no command %.40q; help lists them%s", word, nearest.Hint(word, names))
}

// legend explains the upper-case placeholders in the usage of the commands.
var legend = [][2]string{
	{"NODE", "broker-2 (or just 2); a coordinator (Kafka's controller) node: coordinator-1 or active; leader orders-0; or follower orders-0"},
	{"SIDE", "a comma-separated list of nodes, clients, brokers or coordinators (Kafka's controllers); an omitted second side means all the others"},
	{"ACTION", "delay TIME, answer ERROR, hold-request, hold-response, drop-request or drop-response"},
	{"ACL", aclParams + ", where OPS is a list such as read,write and RESOURCE is topic:NAME, group:NAME, transactional-id:NAME or cluster"},
	{"CONDITION", conditionsLegend()},
}

func help(p *commandParser) error {
	const row = "%-33s  %s\n"
	var text strings.Builder
	listed, commands := allShellCommands(), clientCommands(p.c)
	if len(p.words) > 0 {
		if cmd := clientCommand(p.c, p.peek()); cmd != nil {
			p.words = append(p.words, "--help")
			return p.executeClient(cmd)
		}
		v, err := p.readCommand()
		if err != nil {
			return err
		}
		listed, commands = []shellCommand{v}, nil
	}
	for _, v := range listed {
		fmt.Fprintf(&text, row, v.usage(), v.summary)
	}
	for _, cmd := range commands {
		fmt.Fprintf(&text, row, cmd.Name()+" ...", summaryOf(cmd))
	}
	for _, l := range legend {
		if strings.Contains(text.String(), l[0]) {
			fmt.Fprintf(&text, "  %-6s  %s\n", l[0], l[1])
		}
	}
	_, err := io.WriteString(p.out, fold.Text(text.String(), fold.Columns))
	return err
}

package shell

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/nearest"
	"github.com/brokersim/brokersim/internal/faults"
)

// A parser holds the unread words of a shell command, which the command consumes from left to right. The parser
// keeps the first error, so a command can read all its arguments unchecked, and act only if end returns nil.
type parser struct {
	*Shell
	Streams
	ctx      context.Context // ends a command that waits
	command  Command
	calledAs string // the command's name or alias as it was typed, in lower case
	words    []string
	timeout  string // the timeout that the control API has given for "wait", or ""
	err      error
	result   Result
}

// name records that the command concerns these nodes.
func (p *parser) name(nodes ...brokersim.End) {
	for _, n := range nodes {
		if n != brokersim.Clients && !slices.Contains(p.result.Nodes, string(n)) {
			p.result.Nodes = append(p.result.Nodes, string(n))
		}
	}
}

// peek returns the next word, or "" at the end.
func (p *parser) peek() string {
	if len(p.words) == 0 {
		return ""
	}
	return p.words[0]
}

func (p *parser) next() string {
	word := p.peek()
	p.words = p.words[min(1, len(p.words)):]
	return word
}

// skip consumes the next word if it equals word, ignoring case, and reports whether it did.
func (p *parser) skip(word string) bool {
	return strings.EqualFold(p.peek(), word) && p.next() != ""
}

func (p *parser) fail(format string, args ...any) {
	p.err = cmp.Or(p.err, fmt.Errorf(format, args...))
}

// failExpected records the error that word was found where what was expected. It suggests the closest of known.
func (p *parser) failExpected(what, word string, known ...string) {
	if word == "" {
		p.fail("%s needs %s: %s", p.command.Name, what, p.command.Usage())
	}
	p.fail("%s needs %s, not %.40q%s", p.command.Name, what, word, nearest.Hint(word, known))
}

// end returns the first parse error. Unread words are an error, too.
func (p *parser) end() error {
	if len(p.words) > 0 {
		p.fail("usage: %s; unexpected %.40q", p.command.Usage(), strings.Join(p.words, " "))
	}
	return p.err
}

// ResolveControllerAlias returns name in lower case, with Kafka's term "controller" replaced by "coordinator".
func ResolveControllerAlias(name string) string {
	return strings.ReplaceAll(strings.ToLower(name), "controller", "coordinator")
}

// node reads a node: 2, broker-2, broker 2, coordinator-1, coordinator (or active), leader orders-0, follower orders-0,
// group-coordinator billing, transaction-coordinator shop. It accepts "controller" in place of "coordinator".
func (p *parser) node() faults.Node {
	n := p.findNode()
	if n != nil {
		p.name(brokersim.End(n.Name()))
	}
	return n
}

func (p *parser) findNode() faults.Node {
	typed := p.next()
	name := ResolveControllerAlias(typed)
	if role, ok := coordinatorRoles[name]; ok {
		return p.coordinatorOf(name, role)
	}
	if name == "coordinator" && !IsNumber(p.peek()) {
		return p.active()
	}
	switch name {
	case "leader", "follower":
		return p.replica(name)
	case "active":
		if ResolveControllerAlias(p.peek()) == "coordinator" {
			p.next()
		}
		return p.active()
	case "broker", "coordinator":
		if IsNumber(p.peek()) {
			name += "-" + p.next()
			typed = name
		}
	}
	if strings.Contains(name, ",") {
		p.failList(typed)
		return nil
	}
	var names []string
	for _, n := range faults.Nodes(p.c) {
		if n.Name() == name || n.Name() == "broker-"+name {
			return n
		}
		names = append(names, n.Name())
	}
	all := strings.Join(names, ", ")
	if name == "" {
		p.fail("%s needs a node, one of %s", p.command.Name, all)
	}
	if IsNumber(p.peek()) && !IsNumber(name) {
		name += "-" + p.peek()
	}
	roles := []string{"leader", "follower", "clients", "group-coordinator", "transaction-coordinator"}
	hint := cmp.Or(nearest.Hint(typed, roles), nearest.Hint(name, append(names, "coordinator")))
	p.fail("%s needs a node: %.40q is none of %s%s", p.command.Name, typed, all, hint)
	return nil
}

// failList records the error that a list was found in place of one node.
func (p *parser) failList(list string) {
	remedy := "give one command for each node"
	if p.calledAs == slow {
		remedy += fmt.Sprintf(", or to slow their network, write %.60q", slowNetwork+" "+list)
	}
	p.fail("%s takes one node, not the list %.40q; %s", p.command.Name, list, remedy)
}

func (p *parser) active() faults.Node {
	if n := p.c.Coordinator().Active(); n != nil {
		return n
	}
	p.fail("no coordinator node is active; dump shows their state")
	return nil
}

// A coordinatorRole is the role of the broker that is responsible for a group or a transactional id.
type coordinatorRole struct {
	of, example string
	find        func(*brokersim.Cluster, string) *brokersim.Broker
}

var coordinatorRoles = map[string]coordinatorRole{
	"group-coordinator":       {"group", "billing", (*brokersim.Cluster).GroupCoordinator},
	"transaction-coordinator": {"transactional id", "shop", (*brokersim.Cluster).TransactionCoordinator},
}

// coordinatorOf reads a group or a transactional id, and returns the broker that has the role for it.
func (p *parser) coordinatorOf(name string, role coordinatorRole) faults.Node {
	if len(p.words) == 0 {
		p.fail(`%s needs a %s after %s, as in "%[3]s %s"`, p.command.Name, role.of, name, role.example)
		return nil
	}
	id := p.next()
	if b := role.find(p.c, id); b != nil {
		return b
	}
	p.fail("%s %.40q has no coordinator at the moment; it gets one when a client uses it and a replica of its state is up", role.of, id)
	return nil
}

// replica reads a partition, and returns its leader or its first follower that is up.
func (p *parser) replica(role string) faults.Node {
	if len(p.words) > 1 {
		p.skip("of")
	}
	part := p.partition()
	for _, id := range part.Assigned {
		b := p.c.Broker(id)
		if b != nil && (role == "leader" && id == part.Leader || role == "follower" && id != part.Leader && b.Process().Up()) {
			return b
		}
	}
	p.fail("%s-%d has no %s at the moment; watch shows its replicas", part.Topic, part.Partition, role)
	return nil
}

func (p *parser) broker() *brokersim.Broker {
	n := p.node()
	b, ok := n.(*brokersim.Broker)
	if n != nil && !ok {
		p.failExpected("a broker", n.Name())
	}
	return b
}

func (p *parser) partition() brokersim.PartitionState {
	word := p.next()
	var names []string
	for _, part := range p.c.Snapshot().Partitions {
		name := fmt.Sprintf("%s-%d", part.Topic, part.Partition)
		if name == word {
			return part
		}
		names = append(names, name)
	}
	p.failExpected("a partition that exists, as TOPIC-NUMBER", word, names...)
	return brokersim.PartitionState{}
}

// side reads one side of a link: a comma-separated list of nodes, "clients", "brokers" or "coordinators" ("controllers").
func (p *parser) side() (ends []brokersim.End) {
	p.words = splitAtCommas(p.words)
	for more := true; more && p.err == nil; more = p.skip(",") {
		switch {
		case p.skip("clients"):
			ends = append(ends, brokersim.Clients)
		case p.skip("brokers"):
			ends = append(ends, endsOf(p.c.Brokers())...)
		case p.skip("coordinators"), p.skip("controllers"):
			ends = append(ends, endsOf(p.c.Coordinator().Nodes())...)
		default:
			if n := p.node(); n != nil {
				ends = append(ends, brokersim.End(n.Name()))
			}
		}
	}
	p.name(ends...)
	return ends
}

// splitAtCommas makes each comma a word of its own.
func splitAtCommas(words []string) (split []string) {
	for _, word := range words {
		for i, part := range strings.Split(word, ",") {
			if i > 0 {
				split = append(split, ",")
			}
			if part != "" {
				split = append(split, part)
			}
		}
	}
	return split
}

// sides reads both sides of a link, which at least wordsAfter more words follow. If the second side is omitted, it
// consists of the clients and nodes that are not on the first side.
func (p *parser) sides(wordsAfter int) (a, b []brokersim.End) {
	a = p.side()
	if p.command.Name == "cut" && p.skip("from") || p.skip("to") || len(p.words) > wordsAfter && !isAmount(p.peek()) {
		return a, p.side()
	}
	everybody := append(endsOf(faults.Nodes(p.c)), brokersim.Clients)
	return a, slices.DeleteFunc(everybody, func(e brokersim.End) bool { return slices.Contains(a, e) })
}

func endsOf[N faults.Node](nodes []N) (ends []brokersim.End) {
	for _, n := range nodes {
		ends = append(ends, brokersim.End(n.Name()))
	}
	return ends
}

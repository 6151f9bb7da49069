package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A commandParser holds the unread words of a shell command, which the command consumes from left to right. The parser
// keeps the first error, so a command can read all its arguments unchecked, and act only if end returns nil.
type commandParser struct {
	ctx     context.Context // ends a command that waits
	c       *brokersim.Cluster
	out     io.Writer
	shell   *shell // nil if the command has come from the viewer or through the control API
	command shellCommand
	words   []string
	timeout string // the timeout that the control API has given for "wait", or ""
	err     error
	named   []string // the nodes that the command has named or added, for the response of the control API
}

// name records that the command concerns these nodes.
func (p *commandParser) name(nodes ...brokersim.End) {
	for _, n := range nodes {
		if n != brokersim.Clients && !slices.Contains(p.named, string(n)) {
			p.named = append(p.named, string(n))
		}
	}
}

// peek returns the next word, or "" at the end.
func (p *commandParser) peek() string {
	if len(p.words) == 0 {
		return ""
	}
	return p.words[0]
}

func (p *commandParser) next() string {
	word := p.peek()
	p.words = p.words[min(1, len(p.words)):]
	return word
}

// skip consumes the next word if it equals word, ignoring case, and reports whether it did.
func (p *commandParser) skip(word string) bool {
	return strings.EqualFold(p.peek(), word) && p.next() != ""
}

func (p *commandParser) fail(format string, args ...any) {
	p.err = cmp.Or(p.err, fmt.Errorf(format, args...))
}

// failExpected records the error that word was found where what was expected. It suggests the closest of known.
func (p *commandParser) failExpected(what, word string, known ...string) {
	if word == "" {
		p.fail("%s needs %s: %s", p.command.name, what, p.command.usage())
	}
	p.fail("%s needs %s, not %.40q%s", p.command.name, what, word, nearest.Hint(word, known))
}

// end returns the first parse error. Unread words are an error, too.
func (p *commandParser) end() error {
	if len(p.words) > 0 {
		p.fail("usage: %s; unexpected %.40q", p.command.usage(), strings.Join(p.words, " "))
	}
	return p.err
}

// resolveControllerAlias returns name in lower case, with Kafka's term "controller" replaced by "coordinator".
func resolveControllerAlias(name string) string {
	return strings.ReplaceAll(strings.ToLower(name), "controller", "coordinator")
}

// node reads a node: 2, broker-2, broker 2, coordinator-1, active, leader orders-0, follower orders-0.
// It accepts "controller" in place of "coordinator".
func (p *commandParser) node() node {
	n := p.findNode()
	if n != nil {
		p.name(brokersim.End(n.Name()))
	}
	return n
}

func (p *commandParser) findNode() node {
	typed := p.next()
	name := resolveControllerAlias(typed)
	switch name {
	case "leader", "follower":
		return p.replica(name)
	case "active":
		if resolveControllerAlias(p.peek()) == "coordinator" {
			p.next()
		}
		if n := p.c.Coordinator().Active(); n != nil {
			return n
		}
		p.fail("no coordinator node is active; dump shows their state")
	case "broker", "coordinator":
		if isNumber(p.peek()) {
			name += "-" + p.next()
			typed = name
		}
	}
	var names []string
	for _, n := range nodes(p.c) {
		if n.Name() == name || n.Name() == "broker-"+name {
			return n
		}
		names = append(names, n.Name())
	}
	all := strings.Join(names, ", ")
	if name == "" {
		p.fail("%s needs a node, one of %s", p.command.name, all)
	}
	if isNumber(p.peek()) && !isNumber(name) {
		name += "-" + p.peek()
	}
	hint := cmp.Or(nearest.Hint(typed, []string{"leader", "follower", "active", "clients"}), nearest.Hint(name, names))
	p.fail("%s needs a node: %.40q is none of %s%s", p.command.name, typed, all, hint)
	return nil
}

// replica reads a partition, and returns its leader or its first follower that is up.
func (p *commandParser) replica(role string) node {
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

func (p *commandParser) broker() *brokersim.Broker {
	n := p.node()
	b, ok := n.(*brokersim.Broker)
	if n != nil && !ok {
		p.failExpected("a broker", n.Name())
	}
	return b
}

func (p *commandParser) partition() brokersim.PartitionState {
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
func (p *commandParser) side() (ends []brokersim.End) {
	p.words = strings.Fields(strings.ReplaceAll(strings.Join(p.words, " "), ",", " , "))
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

// sides reads both sides of a link, which at least wordsAfter more words follow. If the second side is omitted, it
// consists of the clients and nodes that are not on the first side.
func (p *commandParser) sides(wordsAfter int) (a, b []brokersim.End) {
	a = p.side()
	if p.command.name == "cut" && p.skip("from") || p.skip("to") || len(p.words) > wordsAfter && !isAmount(p.peek()) {
		return a, p.side()
	}
	everybody := append(endsOf(nodes(p.c)), brokersim.Clients)
	return a, slices.DeleteFunc(everybody, func(e brokersim.End) bool { return slices.Contains(a, e) })
}

func endsOf[N node](nodes []N) (ends []brokersim.End) {
	for _, n := range nodes {
		ends = append(ends, brokersim.End(n.Name()))
	}
	return ends
}

package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/nearest"
)

// A phrase is the rest of a line, which its verb reads from left to right. It remembers the first
// mistake, so a verb reads all that it takes, and acts only if end returns nil.
type phrase struct {
	c     *brokersim.Cluster
	out   io.Writer
	desk  *desk // nil if the line has come through the control door
	verb  verb
	words []string
	err   error
}

// peek returns the next word, or "" at the end.
func (p *phrase) peek() string {
	if len(p.words) == 0 {
		return ""
	}
	return p.words[0]
}

func (p *phrase) next() string {
	word := p.peek()
	p.words = p.words[min(1, len(p.words)):]
	return word
}

// skip passes over the next word if it is this one.
func (p *phrase) skip(word string) bool {
	return strings.EqualFold(p.peek(), word) && p.next() != ""
}

func (p *phrase) fail(format string, args ...any) {
	p.err = cmp.Or(p.err, fmt.Errorf(format, args...))
}

// want notes that word is not what belongs in its place.
func (p *phrase) want(what, word string, known ...string) {
	if word == "" {
		p.fail("%s needs %s: %s", p.verb.name, what, p.verb.usage())
	}
	p.fail("%s needs %s, not %.40q%s", p.verb.name, what, word, nearest.Hint(word, known))
}

// end returns the first mistake. Words that are left over are one.
func (p *phrase) end() error {
	if len(p.words) > 0 {
		p.fail("say %q, without %.40q", p.verb.usage(), strings.Join(p.words, " "))
	}
	return p.err
}

// node reads a node: 2, broker-2, broker 2, coordinator-1, active, leader orders-0, follower orders-0.
func (p *phrase) node() node {
	typed := p.next()
	name := strings.ToLower(typed)
	switch name {
	case "leader", "follower":
		return p.replica(name)
	case "active":
		p.skip("coordinator")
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
		p.fail("%s what? There are %s", p.verb.name, all)
	}
	if isNumber(p.peek()) && !isNumber(name) {
		name += "-" + p.peek()
	}
	hint := cmp.Or(nearest.Hint(typed, []string{"leader", "follower", "active", "clients"}), nearest.Hint(name, names))
	p.fail("%s what? %.40q is none of %s%s", p.verb.name, typed, all, hint)
	return nil
}

// replica reads a partition, and returns its leader or its first follower that is up.
func (p *phrase) replica(role string) node {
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

func (p *phrase) broker() *brokersim.Broker {
	n := p.node()
	b, ok := n.(*brokersim.Broker)
	if n != nil && !ok {
		p.want("a broker", n.Name())
	}
	return b
}

func (p *phrase) partition() brokersim.PartitionState {
	word := p.next()
	var names []string
	for _, part := range p.c.Snapshot().Partitions {
		name := fmt.Sprintf("%s-%d", part.Topic, part.Partition)
		if name == word {
			return part
		}
		names = append(names, name)
	}
	p.want("a partition that exists, as TOPIC-NUMBER", word, names...)
	return brokersim.PartitionState{}
}

// side reads one side of a link: nodes, clients, brokers or coordinators, with commas between them.
func (p *phrase) side() (ends []brokersim.End) {
	p.words = strings.Fields(strings.ReplaceAll(strings.Join(p.words, " "), ",", " , "))
	for more := true; more && p.err == nil; more = p.skip(",") {
		switch {
		case p.skip("clients"):
			ends = append(ends, brokersim.Clients)
		case p.skip("brokers"):
			ends = append(ends, endsOf(p.c.Brokers())...)
		case p.skip("coordinators"):
			ends = append(ends, endsOf(p.c.Coordinator().Nodes())...)
		default:
			if n := p.node(); n != nil {
				ends = append(ends, brokersim.End(n.Name()))
			}
		}
	}
	return ends
}

// sides reads both sides of a link, before at least so many further words. The second side may be
// left out, and is everybody else then.
func (p *phrase) sides(further int) (a, b []brokersim.End) {
	a = p.side()
	if p.verb.name == "cut" && p.skip("from") || p.skip("to") || len(p.words) > further && !isAmount(p.peek()) {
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

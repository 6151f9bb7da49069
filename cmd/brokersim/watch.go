package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
)

// redrawInterval is how often "watch" polls the replicas. It has to poll because no event reports that a log has grown.
const redrawInterval = 200 * time.Millisecond

// A watchRequest turns the table of replicas on or off. An empty topic selects all topics except the internal ones.
type watchRequest struct {
	on    bool
	topic string
}

func watch(p *commandParser) error {
	var topics []string
	for _, part := range p.c.Snapshot().Partitions {
		topics = append(topics, part.Topic)
	}
	if len(p.words) > 0 && !slices.Contains(topics, p.peek()) {
		if p.skip("off") {
			return unwatch(p)
		}
		p.failExpected("a topic that exists", p.peek(), slices.Compact(topics)...)
	}
	return p.show(watchRequest{true, p.next()})
}

func unwatch(p *commandParser) error { return p.show(watchRequest{}) }

func (p *commandParser) show(w watchRequest) error {
	if p.shell == nil {
		return errNoShell
	}
	if err := p.end(); err != nil {
		return err
	}
	select {
	case p.shell.watching <- w:
	case <-p.shell.ctx.Done():
	}
	return nil
}

// watch keeps the table up to date, until the shell ends.
func (d *shell) watch() {
	var w watchRequest
	var shown string
	var again <-chan time.Time
	for {
		asked := false
		select {
		case w = <-d.watching:
			asked = true
		case <-again:
		case <-d.ctx.Done():
			return
		}
		table := ""
		if w.on {
			table, again = d.replicas(w.topic), time.After(redrawInterval)
		}
		if table == shown && !asked {
			continue
		}
		if shown = table; d.console != nil {
			d.console.Pin(table)
		} else {
			fmt.Fprint(d.out, table)
		}
	}
}

func (d *shell) replicas(topic string) string {
	var table strings.Builder
	fmt.Fprintln(&table, "── replicas (unwatch hides them)")
	if err := admin.DrawReplicas(&table, d.c.Snapshot(), strings.Fields(topic)...); err != nil {
		fmt.Fprintln(&table, err) // as when the topic has been deleted
	}
	return table.String()
}

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
)

// redraw is the time between two looks at the replicas. No event tells that a log has grown.
const redraw = 200 * time.Millisecond

// watched says whether the table of replicas is in sight, and of which topic; "" is all of the user's.
type watched struct {
	on    bool
	topic string
}

func watch(p *phrase) error {
	var topics []string
	for _, part := range p.c.Snapshot().Partitions {
		topics = append(topics, part.Topic)
	}
	if len(p.words) > 0 && !slices.Contains(topics, p.peek()) {
		if p.skip("off") {
			return unwatch(p)
		}
		p.want("a topic that exists", p.peek(), slices.Compact(topics)...)
	}
	return p.show(watched{true, p.next()})
}

func unwatch(p *phrase) error { return p.show(watched{}) }

func (p *phrase) show(w watched) error {
	if p.desk == nil {
		return errNoDesk
	}
	if err := p.end(); err != nil {
		return err
	}
	select {
	case p.desk.watching <- w:
	case <-p.desk.ctx.Done():
	}
	return nil
}

// watch keeps the table up to date, until the desk ends.
func (d *desk) watch() {
	var w watched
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
			table, again = d.replicas(w.topic), time.After(redraw)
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

func (d *desk) replicas(topic string) string {
	var table strings.Builder
	fmt.Fprintln(&table, "── replicas (unwatch puts them away)")
	if err := admin.DrawReplicas(&table, d.c.Snapshot(), strings.Fields(topic)...); err != nil {
		fmt.Fprintln(&table, err) // as when the topic has been deleted
	}
	return table.String()
}

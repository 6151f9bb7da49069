package lessons

import (
	"errors"
	"fmt"
	"strings"
)

// check returns an error unless the state has all of the facts, which are written as in "leader=2 isr=23 log1=ABC".
func (s State) check(facts string) error {
	if facts == "" {
		return errors.New("no fact is listed")
	}
	actual := s.facts()
	for fact := range strings.FieldsSeq(facts) {
		name, want, _ := strings.Cut(fact, "=")
		if got, ok := actual[name]; !ok {
			return fmt.Errorf("%s is not true: the cluster has no %s", fact, name)
		} else if got != want {
			return fmt.Errorf("%s is not true: the cluster has %s=%s", fact, name, got)
		}
	}
	return nil
}

// facts names the parts of a state. A list is written without separators.
func (s State) facts() map[string]string {
	facts := map[string]string{"isr": "", "lost": "", "leaders": "", "replicas": ""}
	set := func(name string, value any) { facts[name] = fmt.Sprint(value) }
	add := func(name string, value any) { facts[name] += fmt.Sprint(value) }
	set("leader", s.Leader)
	set("epoch", s.Epoch)
	set("committed", s.Committed)
	set("minISR", s.MinISR)
	set("unclean", s.Unclean)
	for _, id := range s.ISR {
		add("isr", id)
	}
	for _, id := range s.LastInISR {
		add("lastInISR", id)
	}
	for _, r := range s.Replicas {
		id := fmt.Sprint(r.Broker)
		add("replicas", id)
		set("broker"+id, r.Process)
		set("fenced"+id, r.Fenced)
		set("blocked"+id, r.Blocked)
		set("isolated"+id, r.Isolated)
		set("log"+id, letters(r.Log))
		set("truncated"+id, r.Truncated)
		set("epoch"+id, r.Epoch)
		for _, c := range r.Log {
			add("epochs"+id, c.Epoch)
		}
		if r.Leads {
			add("leaders", id) // the brokers that believe that they lead
			set("hw"+id, r.HighWatermark)
		}
	}
	for _, w := range s.Writes {
		set(w.Record, w.Result)
		set("acks"+w.Record, w.Acks)
		if w.Lost {
			add("lost", w.Record)
		}
	}
	set("read", "nothing")
	if s.Read != nil {
		set("read", *s.Read)
	}
	for i, p := range s.Partitions {
		set(fmt.Sprint("partition", i), letters(p.Log))
		set(fmt.Sprint("owner", i), p.Owner)
		set(fmt.Sprint("committed", i), p.Committed)
	}
	for _, m := range s.Members {
		set(m.Name, m.Processed)
		set("crashed"+m.Name, m.Crashed)
		set("member"+m.Name, m.InGroup)
	}
	return facts
}

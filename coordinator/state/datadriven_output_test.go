package state

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/datadriven"

	"github.com/brokersim/brokersim/metadata"
)

// writeResult writes the result of a command as text.
func (h *harness) writeResult(out *strings.Builder, r Result) {
	say := func(format string, args ...any) { fmt.Fprintf(out, format+"\n", args...) }
	if r.Err != nil {
		say("error: %v", r.Err)
	}
	for _, b := range r.Brokers {
		say("broker %d %s, epoch %d", b.Broker.ID, []string{
			"registered " + map[bool]string{true: "clean", false: "unclean"}[r.Clean], "unfenced", "fenced " + b.Reason, "shutting down", "unregistered",
		}[b.What], b.Broker.Epoch)
	}
	if r.BrokerEpoch > 0 && len(r.Brokers) == 0 {
		say("the registration stays, epoch %d", r.BrokerEpoch)
	}
	for _, m := range r.Moves {
		say("%v: move from %v to %v %s", m.TopicPartition, m.During.From, m.During.To, []string{"begun", "completed", "cancelled"}[m.What])
	}
	for _, e := range r.Elections {
		unclean := map[bool]string{true: " UNCLEAN"}[e.Unclean]
		say("%s-%d: leader %s -> %s in epoch %d%s: %s", e.Topic, e.ID.Partition, leader(e.From), leader(e.To), e.Epoch, unclean, e.Why)
	}
	for _, c := range r.ISRs {
		line := fmt.Sprintf("%s-%d: isr %v", c.Topic, c.ID.Partition, c.ISR)
		if len(c.Left) > 0 {
			line += fmt.Sprintf(", left %v", c.Left)
		}
		if len(c.Joined) > 0 {
			line += fmt.Sprintf(", joined %v", c.Joined)
		}
		if c.ELRChanged {
			line += fmt.Sprintf(", elr %v", c.ELR)
		}
		say("%s", line)
	}
	for _, d := range r.Deltas {
		if more, ok := d.(metadata.PartitionsCreated); ok {
			for _, p := range more.Partitions {
				say("one more: %s", describe(p))
			}
			return
		}
	}
	for _, c := range r.Created {
		if c.Err != nil {
			say("error: %v", c.Err)
			continue
		}
		made := slices.IndexFunc(r.Deltas, func(d metadata.Delta) bool {
			topic, ok := d.(metadata.TopicCreated)
			return ok && topic.Topic.ID == c.ID
		})
		if made < 0 {
			say("%s has %d partitions with %d replicas; nothing changes", c.Name, c.Partitions, c.ReplicationFactor)
			continue
		}
		for i, p := range r.Deltas[made].(metadata.TopicCreated).Topic.Partitions {
			say("%s-%d: %s", c.Name, i, describe(p))
		}
	}
	for _, c := range r.Deleted {
		if c.Err != nil {
			say("error: %v", c.Err)
		} else {
			say("%s deleted", c.Name)
		}
	}
	for _, a := range r.Altered {
		if a.Err != nil {
			say("error: %v", a.Err)
		}
	}
	for _, p := range r.Partitions {
		if p.Err != nil {
			say("error: %v", p.Err)
		} else if p.ID.Topic.IsZero() {
			say("%s-%d: %s", p.Topic, p.ID.Partition, describe(h.state.Image().TopicByName(p.Topic).Partitions[p.ID.Partition]))
		} else {
			say("%s-%d: ok, partition epoch %d", p.Topic, p.ID.Partition, p.State.PartitionEpoch)
		}
	}
	for _, d := range r.Deltas {
		switch d := d.(type) {
		case metadata.ProducerIDsAllocated:
			say("producer ids %d to %d", r.FirstProducerID, d.Next-1)
		case metadata.ResourceConfigured:
			who := map[metadata.ConfigResource]string{metadata.OptionsResource: "the options", metadata.AllBrokers: "all brokers"}[d.Resource]
			say("configs of %s: %v", cmp.Or(who, "broker "+d.Resource.Name), d.Configs)
		case metadata.TopicConfigured:
			say("configs of %s: %v", h.state.Image().TopicByID(d.ID).Name, d.Configs)
		}
	}
}

func (h *harness) show(d *datadriven.TestData) string {
	var out strings.Builder
	if len(d.CmdArgs) == 0 {
		for _, b := range h.state.Image().Brokers() {
			fmt.Fprintf(&out, "broker %d: epoch %d", b.ID, b.Epoch)
			if b.Fenced {
				out.WriteString(", fenced")
			}
			if b.ShuttingDown {
				out.WriteString(", shutting down")
			}
			out.WriteString("\n")
		}
	}
	for t := range h.state.Image().Topics() {
		if len(d.CmdArgs) > 0 && t.Name != d.CmdArgs[0].Key {
			continue
		}
		for i, p := range t.Partitions {
			fmt.Fprintf(&out, "%s-%d: %s\n", t.Name, i, describe(p))
		}
	}
	return out.String()
}

func describe(p metadata.Partition) string {
	line := fmt.Sprintf("replicas %v isr %v leader %s", p.Replicas, p.ISR, leader(p.Leader))
	if len(p.ELR) > 0 {
		line += fmt.Sprintf(" elr %v", p.ELR)
	}
	if p.LastKnownLeader != metadata.NoLeader {
		line += fmt.Sprintf(" last known %d", p.LastKnownLeader)
	}
	if p.Moving() {
		line += fmt.Sprintf(" adding %v removing %v", p.Adding(), p.Removing())
	}
	if p.Recovering {
		line += " recovering"
	}
	return line + fmt.Sprintf(", leader epoch %d, partition epoch %d", p.LeaderEpoch, p.PartitionEpoch)
}

func leader(id int32) string {
	if id == metadata.NoLeader {
		return "none"
	}
	return strconv.Itoa(int(id))
}

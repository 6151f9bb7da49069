package control

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/brokersim/brokersim"
)

// prometheusText is a response in Prometheus's text format.
type prometheusText string

var escapeLabel = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// label formats a label. Clients choose the ids of groups, so a value may hold any bytes, while Prometheus wants UTF-8.
// Each invalid byte becomes U+FFFD and two hexadecimal digits. So do the bytes of U+FFFD itself, so that different
// values never give the same series.
func label(name string, value any) string {
	var valid strings.Builder
	for text := fmt.Sprint(value); text != ""; {
		r, size := utf8.DecodeRuneInString(text)
		if r == utf8.RuneError {
			fmt.Fprintf(&valid, "\ufffd%02x", text[0])
			size = 1
		} else {
			valid.WriteRune(r)
		}
		text = text[size:]
	}
	return name + `="` + escapeLabel.Replace(valid.String()) + `"`
}

// A metricWriter writes metrics, one family after another.
type metricWriter struct {
	text strings.Builder
	name string // of the current family
}

func (w *metricWriter) family(name, help string) *metricWriter {
	kind := "gauge"
	if strings.HasSuffix(name, "_total") {
		kind = "counter"
	}
	w.name = "brokersim_" + name
	fmt.Fprintf(&w.text, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", w.name, help, kind)
	return w
}

// sample writes an integer, or a bool as 0 or 1.
func (w *metricWriter) sample(value any, labels ...string) {
	switch value {
	case true:
		value = 1
	case false:
		value = 0
	}
	w.text.WriteString(w.name)
	if len(labels) > 0 {
		w.text.WriteString("{" + strings.Join(labels, ",") + "}")
	}
	fmt.Fprintf(&w.text, " %d\n", value)
}

func metricsOf(s State) prometheusText {
	var w metricWriter
	w.family("events_total", "Events since the cluster started.").sample(s.Seq)
	w.family("faults", "Disk and network faults in force.").sample(len(s.Faults))
	w.nodes(s)
	w.partitions(s.Partitions)
	w.groups(s.Groups)
	return prometheusText(w.text.String())
}

func (w *metricWriter) nodes(s State) {
	w.family("coordinator_active", "Whether some coordinator node is active.").sample(s.Coordinator.Active != "")
	w.family("coordinator_up", "Whether the coordinator node's process is running.")
	for _, n := range s.Coordinator.Nodes {
		w.sample(n.Process == string(brokersim.Running), label("node", n.Name))
	}
	w.family("broker_up", "Whether the broker's process is running.")
	for _, b := range s.Brokers {
		w.sample(b.Process == string(brokersim.Running), label("broker", b.ID))
	}
	w.family("broker_fenced", "Whether the coordinator has fenced the broker.")
	for _, b := range s.Brokers {
		w.sample(b.Registration == string(brokersim.Fenced), label("broker", b.ID))
	}
}

func (w *metricWriter) partitions(all []Partition) {
	offline, underReplicated := 0, 0
	labels := make([]string, len(all))
	for i, p := range all {
		labels[i] = label("topic", p.Topic) + "," + label("partition", p.Partition)
		if p.Leader < 0 {
			offline++
		}
		if len(p.ISR) < len(p.Assigned) {
			underReplicated++
		}
	}
	w.family("offline_partitions", "Partitions without a leader.").sample(offline)
	w.family("under_replicated_partitions", "Partitions whose ISR lacks an assigned replica.").sample(underReplicated)
	each := func(name, help string, value func(Partition) any) {
		w.family("partition_"+name, help)
		for i, p := range all {
			w.sample(value(p), labels[i])
		}
	}
	each("leader", "The id of the leader, or -1.", func(p Partition) any { return p.Leader })
	each("leader_epoch", "The leader epoch, which rises with each election.", func(p Partition) any { return p.LeaderEpoch })
	each("replicas", "Assigned replicas.", func(p Partition) any { return len(p.Assigned) })
	each("in_sync_replicas", "The size of the ISR.", func(p Partition) any { return len(p.ISR) })
	each("high_watermark", "The leader's high watermark, or -1.", func(p Partition) any { return p.HighWatermark })
}

func (w *metricWriter) groups(all []Group) {
	w.family("group_members", "Members of the group.")
	for _, g := range all {
		w.sample(len(g.Members), label("group", g.ID))
	}
	w.family("group_lag", "Records below the high watermark that the group has not finished.")
	for _, g := range all {
		for _, o := range g.Offsets {
			if o.Lag >= 0 {
				w.sample(o.Lag, label("group", g.ID), label("topic", o.Topic), label("partition", o.Partition))
			}
		}
	}
}

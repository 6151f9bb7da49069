package brokersim

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// Dump writes the state of the cluster as text, for failure messages: nodes, partitions
// with their replicas, groups with their lag, transactions, faults. Of an internal topic it lists
// only the partitions that lack a leader or a full ISR, and counts the others.
func (c *Cluster) Dump(w io.Writer) {
	s := c.Snapshot()
	var b bytes.Buffer
	fmt.Fprintf(&b, "cluster %s, seed %d, metadata offset %d, event %d\n", c.id, c.cfg.seed, s.Offset, s.Seq)
	dumpNodes(&b, s)
	dumpPartitions(&b, worthALine(&b, s.Partitions))
	dumpGroups(&b, s)
	dumpTransactions(&b, s)
	c.dumpFaults(&b, s)
	_, _ = w.Write(b.Bytes()) // a person reads the dump, and an error could be reported to nobody else
}

func (c *Cluster) dumpFaults(w io.Writer, s Snapshot) {
	for _, name := range c.links.killed() {
		fmt.Fprintf(w, "client %s is killed\n", name)
	}
	for _, f := range s.Faults {
		fmt.Fprintf(w, "fault %d in force for %v: %s\n", f.ID, s.Time.Sub(f.From), f.What)
	}
}

func dumpNodes(w io.Writer, s Snapshot) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, n := range s.Quorum.Nodes {
		role := ""
		if n.Name == s.Quorum.Active {
			role = fmt.Sprintf("active, term %d", s.Quorum.Epoch)
		}
		fmt.Fprintf(t, "%s\t%s\tmetadata %d\t%s\t%s\n", n.Name, n.Process, n.Offset, role, n.Failure)
	}
	for _, b := range s.Brokers {
		fmt.Fprintf(t, "broker-%d\t%s\tmetadata %d\t%s, broker epoch %d\t%s\t%s\n", b.ID, b.Process, b.Offset, b.Registration, b.Epoch, b.Rack, b.Failure)
	}
	_ = t.Flush()
}

func dumpPartitions(w io.Writer, partitions []PartitionState) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, p := range partitions {
		fmt.Fprintf(t, "%s-%d\tleader %d\tepoch %d.%d\treplicas %v\tISR %v\tELR %v\tlow %d\tHW %d\n",
			p.Topic, p.Partition, p.Leader, p.LeaderEpoch, p.PartitionEpoch, p.Assigned, p.ISR, p.ELR, p.LowWatermark, p.HighWatermark)
		if p.moves() {
			fmt.Fprintf(t, "  moves\tto %v\tadding %v\tremoving %v\t\t\t\n", p.target(), p.Adding, p.Removing)
		}
		for _, r := range p.Replicas {
			fmt.Fprintf(t, "  on %d\t%s\tepoch %d\tstart %d\tLEO %d\tHW %d\tepochs %s\n",
				r.Broker, strings.Join(r.roles(), ", "), r.LeaderEpoch, r.LogStart, r.LEO, r.HW, epochsText(r.EpochStarts))
		}
	}
	_ = t.Flush()
}

func (r ReplicaState) roles() (roles []string) {
	for _, role := range []struct {
		is   bool
		name string
	}{{r.Leads, "leads"}, {r.InSync, "in sync"}, {r.Eligible, "eligible"}} {
		if role.is {
			roles = append(roles, role.name)
		}
	}
	if len(roles) == 0 {
		return []string{"behind"}
	}
	return roles
}

// epochsText writes the newest epochs of a log, as in "3@120 4@131".
func epochsText(starts []EpochStart) string {
	const most = 5
	var texts []string
	if len(starts) > most {
		texts, starts = []string{"..."}, starts[len(starts)-most:]
	}
	for _, e := range starts {
		texts = append(texts, fmt.Sprintf("%d@%d", e.Epoch, e.Offset))
	}
	return strings.Join(texts, " ")
}

// dumpGroups writes the groups, what their members own, and how far the groups are behind.
func dumpGroups(w io.Writer, s Snapshot) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, g := range s.Groups {
		fmt.Fprintf(t, "group %s\t%s\tgeneration %d\tprotocol %q\tbroker %d\n", g.ID, g.State, g.Generation, g.Protocol, g.Broker)
		for _, m := range g.Members {
			fmt.Fprintf(t, "  member %s\t%s\tclient %s\tat %s\towns %s\n", m.ID, m.role(g), m.ClientID, m.Host, ownedText(m.Owns))
		}
		for _, tp := range slices.SortedFunc(maps.Keys(g.Offsets), byTopicAndNumber) {
			p, ok := s.Partition(tp.Topic, tp.Partition)
			if offset := g.Offsets[tp]; ok && p.HighWatermark >= 0 {
				fmt.Fprintf(t, "  %v\tcommitted %d\tHW %d\tlag %d\n", tp, offset, p.HighWatermark, p.HighWatermark-offset)
			} else {
				fmt.Fprintf(t, "  %v\tcommitted %d\tnobody leads it\n", tp, offset)
			}
		}
		if g.Offsets == nil {
			fmt.Fprintf(t, "  no broker knows what it has committed\n")
		}
	}
	_ = t.Flush()
}

// role describes the member's part in its group: whether it is the group leader,
// and its instance id.
func (m GroupMember) role(g GroupState) string {
	var roles []string
	if m.ID == g.Leader {
		roles = append(roles, "leads the group")
	}
	if m.Instance != "" {
		roles = append(roles, "instance "+m.Instance)
	}
	return strings.Join(roles, ", ")
}

// ownedText writes the owned partitions, as in "orders[0 1] bills[2]".
func ownedText(owns map[string][]int32) string {
	var texts []string
	for _, topic := range slices.Sorted(maps.Keys(owns)) {
		texts = append(texts, fmt.Sprintf("%s%v", topic, owns[topic]))
	}
	if len(texts) == 0 {
		return "nothing"
	}
	return strings.Join(texts, " ")
}

// dumpTransactions writes the transactional ids, and where a transaction holds back readers.
func dumpTransactions(w io.Writer, s Snapshot) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, x := range s.Transactions {
		fmt.Fprintf(t, "transaction %q\t%s\tproducer %d\tepoch %d\tbroker %d", x.ID, x.State, x.ProducerID, x.Epoch, x.Broker)
		if x.Open() {
			fmt.Fprintf(t, "\topen for %v of %v in %v", s.Time.Sub(x.Started).Round(time.Millisecond), x.Timeout, x.Partitions)
		}
		fmt.Fprintln(t)
	}
	_ = t.Flush()
	for _, p := range s.Partitions {
		leader, _ := p.Replica(p.Leader)
		for _, open := range leader.Open {
			fmt.Fprintf(w, "%s-%d: LSO %d, HW %d: %s is open from offset %d on\n", p.Topic, p.Partition, leader.LSO, leader.HW, s.whose(open), open.FirstOffset)
		}
	}
}

// worthALine returns the partitions that deserve lines of their own. For each internal topic
// it leaves out those that have a leader and a full ISR, and writes one line that counts them.
func worthALine(w io.Writer, all []PartitionState) (rest []PartitionState) {
	inOrder, topics := map[string]int{}, map[string]int{}
	for _, p := range all {
		led, _ := hasLeader(p)
		if metadata.InternalTopic(p.Topic) {
			topics[p.Topic]++
			if led && len(p.ISR) == len(p.Assigned) {
				inOrder[p.Topic]++
				continue
			}
		}
		rest = append(rest, p)
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		fmt.Fprintf(w, "%s: %d of %d partitions are led and in sync\n", topic, inOrder[topic], topics[topic])
	}
	return rest
}

package page

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// A state is what the viewer shows of a cluster at one moment. assets/run.js documents its fields.
type state tree

// stateOf converts a snapshot of a cluster to a state.
func stateOf(s brokersim.Snapshot) state {
	t := emptyState()
	brokers, nodes, parts := t["brokers"].(tree), t["nodes"].(tree), t["parts"].(tree)
	groups, transactions, faults := t["groups"].(tree), t["transactions"].(tree), t["faults"].(tree)
	for _, b := range s.Brokers {
		brokers[key(b.ID)] = tree{"process": string(b.Process), "as": string(b.Registration)}
	}
	for _, n := range s.Quorum.Nodes {
		nodes[numberOf(n.Name)] = tree{"process": string(n.Process)}
	}
	for _, p := range s.Partitions {
		if !metadata.InternalTopic(p.Topic) {
			parts[partition(p.Topic, p.Partition)] = partitionTree(p)
		}
	}
	for _, g := range s.Groups {
		groups[g.ID] = groupTree(g)
	}
	for _, tx := range s.Transactions {
		transactions[tx.ID] = tree{"state": tx.State, "broker": key(tx.Broker)}
	}
	for _, f := range s.Faults {
		faults[key(f.ID)] = tree{"what": f.What}
	}
	if s.Quorum.Active != "" {
		t["active"], t["term"] = numberOf(s.Quorum.Active), int64(s.Quorum.Epoch)
	}
	return t
}

func emptyState() state {
	return state{"brokers": tree{}, "nodes": tree{}, "parts": tree{}, "groups": tree{}, "transactions": tree{}, "faults": tree{}}
}

func partitionTree(p brokersim.PartitionState) tree {
	logs := tree{}
	for _, r := range p.Replicas {
		logs[key(r.Broker)] = logTree(r)
	}
	if leader, ok := logs[key(p.Leader)].(tree); ok && 0 <= p.LastStable && p.LastStable < p.HighWatermark {
		leader["stable"] = p.LastStable
	}
	part := tree{
		"topic": p.Topic, "leader": int64(p.Leader), "epoch": int64(p.LeaderEpoch), "need": int64(p.MinISR),
		"on": ids(p.Assigned), "isr": ids(p.ISR), "elr": ids(p.ELR), "logs": logs,
	}
	if len(p.Adding)+len(p.Removing) > 0 {
		part["adding"], part["removing"] = ids(p.Adding), ids(p.Removing)
	}
	return part
}

func logTree(r brokersim.ReplicaState) tree {
	epochs := make([]any, len(r.EpochStarts))
	for i, e := range r.EpochStarts {
		epochs[i] = []any{int64(e.Epoch), e.Offset}
	}
	return tree{"start": r.LogStart, "end": r.LEO, "hw": r.HW, "epochs": epochs}
}

func groupTree(g brokersim.GroupState) tree {
	owners, read := tree{}, tree{}
	for _, m := range g.Members {
		for topic, partitions := range m.Owns {
			for _, p := range partitions {
				owners[partition(topic, p)] = cmp.Or(m.Instance, m.ClientID, m.ID)
			}
		}
	}
	for tp, offset := range g.Offsets {
		read[tp.String()] = offset
	}
	return tree{"state": g.State, "generation": int64(g.Generation), "members": int64(len(g.Members)), "owners": owners, "read": read}
}

// carryOver copies parts of the previous state into t, which comes from a snapshot. It copies the logs of replicas
// that are not running, because a broker that is down still has them on disk. If decisions is set, it also copies
// the fields that only events may change, so that no effect is shown before its cause. newest reports that no
// event has followed the snapshot.
func (t state) carryOver(before state, decisions, newest bool) {
	decided := func(now, old tree, keys ...string) {
		for _, key := range keys {
			if decisions && old != nil {
				copyKey(now, old, key)
			}
		}
	}
	decided(tree(t), tree(before), "brokers", "nodes", "active", "term", "faults")
	for name, part := range t["parts"].(tree) {
		part, old := part.(tree), child(before["parts"], name)
		decided(part, old, "leader", "epoch", "isr", "elr")
		logs := part["logs"].(tree)
		for _, id := range part["on"].([]any) {
			broker := key(toInt64(id))
			if log := child(old, "logs")[broker]; log != nil && logs[broker] == nil {
				logs[broker] = log
			}
		}
	}
	for id, group := range t["groups"].(tree) {
		decided(group.(tree), child(before["groups"], id), "state", "generation", "members")
	}
	if decisions { // a snapshot omits ids without a transaction coordinator, and may be older than routine events
		transactions := t["transactions"].(tree)
		for id, old := range child(tree(before), "transactions") {
			if transactions[id] == nil || !newest {
				transactions[id] = old
			}
		}
	}
}

// copyKey copies the value of a key from one tree to another, or deletes the key if from does not have it.
func copyKey(to, from tree, key string) {
	if value, ok := from[key]; ok {
		to[key] = value
	} else {
		delete(to, key)
	}
}

// child returns the tree below a key; nil if there is none.
func child(t any, key string) tree {
	above, _ := t.(tree)
	below, _ := above[key].(tree)
	return below
}

// committed returns how many records of a partition's newest epoch are committed.
func (t state) committed(name string) (epoch, records int64) {
	log, _ := t.at("parts", name, "logs", key(toInt64(t.at("parts", name, "leader")))).(tree)
	epochs, _ := log["epochs"].([]any)
	if len(epochs) == 0 {
		return 0, 0
	}
	newest := epochs[len(epochs)-1].([]any)
	return newest[0].(int64), toInt64(log["hw"]) - newest[1].(int64)
}

// partitionNamedIn returns the longest partition name that occurs in a text, or "" if there is none.
func (t state) partitionNamedIn(text string) string {
	found := ""
	parts, _ := t["parts"].(tree)
	for name := range parts {
		if len(name) > len(found) && strings.Contains(text, name) {
			found = name
		}
	}
	return found
}

func partition(topic string, n int32) string {
	return brokersim.TopicPartition{Topic: topic, Partition: n}.String()
}

func ids(brokers []int32) []any {
	all := make([]any, len(brokers))
	for i, id := range brokers {
		all[i] = int64(id)
	}
	return all
}

// key returns a number as a key of a tree.
func key[N int | int32 | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// numberOf returns the number in a node's name, "2" for "broker-2".
func numberOf(node string) string { return node[strings.LastIndexByte(node, '-')+1:] }

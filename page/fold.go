package page

import (
	"fmt"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// processes maps each event that changes a process's state to the new state.
var processes = map[event.Kind]brokersim.Process{
	event.BrokerStarted: brokersim.Running, event.CoordinatorStarted: brokersim.Running,
	event.BrokerResumed: brokersim.Running, event.CoordinatorResumed: brokersim.Running,
	event.BrokerPaused: brokersim.Paused, event.CoordinatorPaused: brokersim.Paused,
	event.BrokerKilled: brokersim.Killed, event.CoordinatorKilled: brokersim.Killed,
	event.BrokerPoweredOff: brokersim.Off, event.CoordinatorPowerOff: brokersim.Off,
	event.BrokerFailed: brokersim.Failed, event.CoordinatorFailed: brokersim.Failed,
	event.BrokerStopped: brokersim.Stopped,
}

var registrations = map[event.Kind]brokersim.Registration{
	event.BrokerRegistered: brokersim.Fenced, event.BrokerFenced: brokersim.Fenced,
	event.BrokerUnfenced: brokersim.Unfenced, event.BrokerShuttingDown: brokersim.ShuttingDown,
	event.BrokerUnregistered: brokersim.Unknown,
}

// fold returns the patch that an event applies to a state, using only the event's own data. Log ends, high
// watermarks and committed offsets change without events; see traffic.go. Leaders and replicas are in placement.go.
func fold(s state, e brokersim.Event) tree {
	if process, ok := processes[e.Kind]; ok {
		return s.foldProcess(e, process)
	}
	if as, ok := registrations[e.Kind]; ok {
		return nest(string(as), "brokers", key(payload.Of[payload.Registration](e.Data).Broker), "as")
	}
	switch e.Kind {
	case event.BrokerDecommissioned:
		return s.foldDecommission(numberOf(e.Node))
	case event.CoordinatorActive:
		return tree{"active": numberOf(e.Node), "term": int64(payload.Of[payload.Term](e.Data).Term)}
	case event.FaultInjected:
		return nest(faultOf(e), "faults", fmt.Sprint(payload.Of[payload.Fault](e.Data).ID))
	case event.ClientKilled:
		return nest(true, "killed", clientOf(e.Node))
	case event.FaultHealed:
		return nest(nil, "faults", fmt.Sprint(payload.Of[payload.Fault](e.Data).ID))
	case event.TopicDeleted:
		return s.foldDeletion(e.Topic)
	case event.GroupRebalancing:
		return s.foldGroup(e, "PreparingRebalance")
	case event.GroupGeneration:
		return s.foldGroup(e, "CompletingRebalance")
	case event.GroupStable:
		return s.foldGroup(e, "Stable")
	case event.TransactionBegun, event.TransactionPrepared, event.TransactionEnded:
		return foldTransaction(e)
	case event.TransactionalIDExpired:
		return nest(nil, "transactions", payload.Of[payload.Transaction](e.Data).ID)
	case event.GroupDeleted:
		return nest(nil, "groups", payload.Of[payload.Group](e.Data).ID)
	case event.ReplicaRemoved:
		if name := partition(e.Topic, e.Part); s.at("parts", name) != nil {
			return nest(nil, "parts", name, "logs", numberOf(e.Node))
		}
	case event.ShareArchived, event.ShareDeadLetters:
		return s.foldArchived(e)
	}
	return nil
}

// faultOf returns the state of the fault that an event has injected. The viewer draws it by its type and its ends.
func faultOf(e brokersim.Event) tree {
	f := payload.Of[payload.Fault](e.Data)
	fault := tree{"what": f.What, "node": e.Node, "isolates": isolates(e), "type": f.Type}
	if f.From != nil {
		fault["from"], fault["to"] = f.From, f.To
	}
	return fault
}

// isolates reports whether an event is about a fault that cuts its node off from all other nodes.
func isolates(e brokersim.Event) bool {
	return strings.HasSuffix(payload.Of[payload.Fault](e.Data).What, " isolated from all other nodes")
}

// clientOf returns the name of a client's link, "ann" for "client-ann".
func clientOf(node string) string { return strings.TrimPrefix(node, event.ClientNode("")) }

func (s state) foldProcess(e brokersim.Event, process brokersim.Process) tree {
	node := numberOf(e.Node)
	if strings.HasPrefix(string(e.Kind), "broker.") {
		return nest(string(process), "brokers", node, "process")
	}
	patch := nest(string(process), "nodes", node, "process")
	if !process.Up() && s["active"] == node {
		patch["active"], patch["term"] = nil, nil
	}
	return patch
}

// foldDecommission returns the patch that removes a broker and its logs. The broker may have stopped before it
// emitted ReplicaRemoved for them.
func (s state) foldDecommission(broker string) tree {
	patch, changed := nest(nil, "brokers", broker), tree{}
	for name := range child(tree(s), "parts") {
		if s.at("parts", name, "logs", broker) != nil {
			changed[name] = nest(nil, "logs", broker)
		}
	}
	patch["parts"] = changed
	return patch
}

func (s state) foldDeletion(topic string) tree {
	gone := tree{}
	parts, _ := s["parts"].(tree)
	for name, part := range parts {
		if part.(tree)["topic"] == topic {
			gone[name] = nil
		}
	}
	return tree{"parts": gone, "marks": gone}
}

func (s state) foldGroup(e brokersim.Event, to string) tree {
	g := payload.Of[payload.Group](e.Data)
	change := tree{"state": to, "generation": int64(g.Generation)}
	if e.Kind != event.GroupRebalancing {
		change["members"] = int64(g.Members)
	}
	return nest(change, "groups", g.ID)
}

// toInt64 returns a number of a state, or 0 if it is missing.
func toInt64(v any) int64 {
	n, _ := v.(int64)
	return n
}

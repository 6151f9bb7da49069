package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// processes are the events that say how a process is from then on.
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

// fold returns what an event changes in a state, as far as the event itself says it. Log ends, high
// watermarks and committed offsets move without events; see Recorder.
func fold(s state, e brokersim.Event) tree {
	if process, ok := processes[e.Kind]; ok {
		return s.foldProcess(e, process)
	}
	if as, ok := registrations[e.Kind]; ok {
		patch := one(string(as), "brokers", fmt.Sprint(e.Data["broker"]), "as")
		if e.Kind == event.BrokerFenced || e.Kind == event.BrokerUnregistered {
			patch["parts"] = s.without(whole(e.Data["broker"]))
		}
		return patch
	}
	switch e.Kind {
	case event.BrokerDecommissioned:
		return s.foldDeparture(numberOf(e.Node))
	case event.CoordinatorActive:
		return tree{"active": numberOf(e.Node), "term": whole(e.Data["term"])}
	case event.FaultInjected:
		return one(tree{"what": e.Data["what"], "node": e.Node}, "faults", fmt.Sprint(e.Data["fault"]))
	case event.FaultHealed:
		return one(nil, "faults", fmt.Sprint(e.Data["fault"]))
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
		return one(nil, "transactions", fmt.Sprint(e.Data["id"]))
	case event.GroupDeleted:
		return one(nil, "groups", fmt.Sprint(e.Data["group"]))
	}
	name := partition(e.Topic, e.Part)
	if e.Part < 0 || s.at("parts", name) == nil {
		return nil
	}
	if change := s.foldPartition(name, e); change != nil {
		return one(change, "parts", name)
	}
	return nil
}

func (s state) foldProcess(e brokersim.Event, process brokersim.Process) tree {
	node := numberOf(e.Node)
	if strings.HasPrefix(string(e.Kind), "broker.") {
		return one(string(process), "brokers", node, "process")
	}
	patch := one(string(process), "nodes", node, "process")
	if !process.Up() && s["active"] == node {
		patch["active"], patch["term"] = nil, nil
	}
	return patch
}

// without takes a broker out of every ISR.
func (s state) without(broker int64) tree {
	changed := tree{}
	parts, _ := s["parts"].(tree)
	for name, part := range parts {
		isr, _ := part.(tree)["isr"].([]any)
		if i := slices.Index(isr, any(broker)); i >= 0 {
			changed[name] = tree{"isr": slices.Delete(slices.Clone(isr), i, i+1)}
		}
	}
	return changed
}

// foldDeparture takes a broker away with its logs. It may have ended before it removed them.
func (s state) foldDeparture(broker string) tree {
	patch, changed := one(nil, "brokers", broker), tree{}
	for name := range child(tree(s), "parts") {
		if s.at("parts", name, "logs", broker) != nil {
			changed[name] = one(nil, "logs", broker)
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
	return tree{"parts": gone}
}

func (s state) foldGroup(e brokersim.Event, to string) tree {
	change := tree{"state": to, "generation": whole(e.Data["generation"])}
	if members, ok := e.Data["members"]; ok {
		change["members"] = whole(members)
	}
	return one(change, "groups", fmt.Sprint(e.Data["group"]))
}

func (s state) foldPartition(name string, e brokersim.Event) tree {
	switch e.Kind {
	case event.LeaderElected:
		return tree{"leader": whole(e.Data["leader"]), "epoch": whole(e.Data["epoch"])}
	case event.LeaderLost:
		return tree{"leader": int64(-1), "epoch": whole(e.Data["epoch"])}
	case event.ISRShrunk, event.ISRGrown:
		isr, _ := e.Data["isr"].([]int32)
		return tree{"isr": ids(isr)}
	case event.ReassignmentBegun, event.ReassignmentCompleted, event.ReassignmentCancelled:
		return foldMove(child(s["parts"], name), e)
	case event.ReplicaRemoved:
		return one(nil, "logs", numberOf(e.Node))
	case event.ELRChanged:
		elr, _ := e.Data["elr"].([]int32)
		return tree{"elr": ids(elr)}
	}
	if e.Node == "" {
		return nil
	}
	broker := numberOf(e.Node)
	log, _ := s.at("parts", name, "logs", broker).(tree)
	if change := foldLog(log, e); change != nil {
		return tree{"logs": tree{broker: change}}
	}
	return nil
}

// foldLog returns what an event changes in the log of one replica.
func foldLog(log tree, e brokersim.Event) tree {
	epochs, _ := log["epochs"].([]any)
	to := whole(e.Data["to"])
	switch e.Kind {
	case event.EpochStarted:
		offset := whole(e.Data["offset"])
		return tree{"epochs": append(below(epochs, offset), []any{whole(e.Data["epoch"]), offset}), "end": max(offset, whole(log["end"]))}
	case event.LogTruncated:
		return tree{"end": to, "hw": min(to, whole(log["hw"])), "epochs": below(epochs, to)}
	case event.LogReset:
		return tree{"start": to, "end": to, "hw": to, "epochs": []any{}}
	case event.LogStartMoved:
		return tree{"start": to}
	case event.LogRecovered:
		end := whole(e.Data["leo"])
		return tree{"end": end, "hw": min(end, whole(log["hw"]))}
	}
	return nil
}

// below returns the epochs that begin below an offset.
func below(epochs []any, offset int64) []any {
	return slices.DeleteFunc(slices.Clone(epochs), func(e any) bool { return e.([]any)[1].(int64) >= offset })
}

// whole returns a number as the state has it; 0 if v is none.
func whole(v any) int64 {
	switch v := v.(type) {
	case int:
		return int64(v)
	case int32:
		return int64(v)
	case int64:
		return v
	case uint64:
		return int64(v)
	}
	return 0
}

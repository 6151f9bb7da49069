package event

import "fmt"

// A Key identifies an event so that later events can name it as their cause. It is built from names and epochs
// that are known both to the node that emits the event and to the nodes where its consequences occur.
type Key string

// StartKey identifies the most recent start of a node's process.
func StartKey(node string) Key { return Key("start/" + node) }

// ProcessKey identifies the most recent external action on a node, other than a start: a kill, a pause, an
// isolation and so on. It is separate from StartKey because the cluster may notice a kill only after the restart.
func ProcessKey(node string) Key { return Key("process/" + node) }

// FaultKey identifies an injected fault.
func FaultKey(id int) Key { return Key(fmt.Sprintf("fault/%d", id)) }

// SessionKey identifies the end of the session of one broker epoch (gone, expired).
func SessionKey(broker int32, epoch int64) Key {
	return Key(fmt.Sprintf("session/%d/%d", broker, epoch))
}

// RegistrationKey identifies a broker's registration, unfencing or fencing under one epoch.
func RegistrationKey(broker int32, epoch int64) Key {
	return Key(fmt.Sprintf("registration/%d/%d", broker, epoch))
}

// LeaderKey identifies the election that began a leader epoch.
func LeaderKey(topic string, partition, leaderEpoch int32) Key {
	return Key(fmt.Sprintf("leader/%s/%d/%d", topic, partition, leaderEpoch))
}

// ISRKey identifies the most recent shrink of a partition's ISR.
func ISRKey(topic string, partition int32) Key {
	return Key(fmt.Sprintf("isr/%s/%d", topic, partition))
}

// ReassignmentKey identifies the newest step of a partition's reassignment.
func ReassignmentKey(topic string, partition int32) Key {
	return Key(fmt.Sprintf("reassignment/%s/%d", topic, partition))
}

// MemberKey identifies the removal of a member from a group.
func MemberKey(group, member string) Key { return Key(fmt.Sprintf("member/%s/%s", group, member)) }

// RebalanceKey identifies the rebalance that ended a generation of a group.
func RebalanceKey(group string, generation int32) Key {
	return Key(fmt.Sprintf("rebalance/%s/%d", group, generation))
}

// GenerationKey identifies a generation of a group.
func GenerationKey(group string, generation int32) Key {
	return Key(fmt.Sprintf("generation/%s/%d", group, generation))
}

// TransactionKey identifies the most recent event of a transactional id.
func TransactionKey(id string) Key { return Key("transaction/" + id) }

// RefusalKey identifies the rejection of a request or feature (what) for a client on a host.
func RefusalKey(host, client, what string) Key {
	return Key(fmt.Sprintf("refusal/%q/%q/%s", host, client, what))
}

// ClientsWaitKey identifies the reason for which no client can connect.
func ClientsWaitKey(why string) Key { return Key("clients/" + why) }

// ClientNode returns the Event.Node value for the client that connects through the link with this name.
func ClientNode(link string) string { return "client-" + link }

// BrokerNode and CoordinatorNode return the names of nodes in events.
func BrokerNode(id int32) string      { return fmt.Sprintf("broker-%d", id) }
func CoordinatorNode(id int32) string { return fmt.Sprintf("coordinator-%d", id) }

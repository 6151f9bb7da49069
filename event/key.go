package event

import "fmt"

// A Key identifies something that happened, by epochs that are known both where it is observed and
// where its consequences occur.
type Key string

// StartKey identifies the newest start of a node's process.
func StartKey(node string) Key { return Key("start/" + node) }

// ProcessKey identifies the newest thing other than a start that was done to a node from outside: it
// was killed, paused, cut off, ... A node that is started again may still be missed for it.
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

// ISRKey identifies the newest time that a partition's ISR shrank.
func ISRKey(topic string, partition int32) Key {
	return Key(fmt.Sprintf("isr/%s/%d", topic, partition))
}

// ReassignmentKey identifies the newest step of a partition's reassignment.
func ReassignmentKey(topic string, partition int32) Key {
	return Key(fmt.Sprintf("reassignment/%s/%d", topic, partition))
}

// MemberKey identifies the end of a group's member.
func MemberKey(group, member string) Key { return Key(fmt.Sprintf("member/%s/%s", group, member)) }

// RebalanceKey identifies the rebalance that ended a generation of a group.
func RebalanceKey(group string, generation int32) Key {
	return Key(fmt.Sprintf("rebalance/%s/%d", group, generation))
}

// GenerationKey identifies a generation of a group.
func GenerationKey(group string, generation int32) Key {
	return Key(fmt.Sprintf("generation/%s/%d", group, generation))
}

// TransactionKey identifies the newest thing that happened to a transactional id.
func TransactionKey(id string) Key { return Key("transaction/" + id) }

// RefusalKey identifies what a client on a host is refused.
func RefusalKey(host, client, what string) Key {
	return Key(fmt.Sprintf("refusal/%q/%q/%s", host, client, what))
}

// ClientsWaitKey identifies the reason for which no client can connect.
func ClientsWaitKey(why string) Key { return Key("clients/" + why) }

// ClientNode returns the name in events of the client that has a link with that name.
func ClientNode(link string) string { return "client-" + link }

// BrokerNode and CoordinatorNode return the names of nodes in events.
func BrokerNode(id int32) string      { return fmt.Sprintf("broker-%d", id) }
func CoordinatorNode(id int32) string { return fmt.Sprintf("coordinator-%d", id) }

package event

import (
	"fmt"
	"strings"
)

// Why says which rule is behind an event, in a sentence for somebody who learns how such a cluster
// works:
//
//	A refused connection proves that the process is gone. Mere silence would prove nothing.
//
// What happened is told by [Narrate], and from what it followed by the event's Cause.
func Why(e Event) string {
	if tell, ok := rules[e.Kind]; ok {
		return plain(tell(e))
	}
	return ""
}

// always is a rule that does not depend on the event's data.
func always(rule string) func(Event) string { return func(Event) string { return rule } }

const (
	diskStays   = "The process is gone at once. What it had written stays on its disk."
	powerFails  = "Nobody is told, and what was not synced to its disk is lost."
	heldStill   = "It does nothing and answers nobody, but its connections stay open, so nobody knows yet."
	goesOn      = "It goes on where it was held, and has yet to learn what was decided meanwhile."
	shutsItself = "A node that cannot trust its disk or its own state ends, as a crash would end it."
)

var rules = map[Kind]func(Event) string{
	BrokerStarted:       always("It first reads its disk, then registers, and leads nothing until the coordinator lets it."),
	BrokerStopped:       always("Its leaderships had moved before it ended, so no client had to wait."),
	BrokerKilled:        always(diskStays),
	BrokerPoweredOff:    always(powerFails),
	BrokerPaused:        always(heldStill),
	BrokerResumed:       always(goesOn),
	BrokerFailed:        always(shutsItself),
	CoordinatorStarted:  always("A majority of the coordinator's nodes can decide. One that comes late catches up from the others."),
	CoordinatorKilled:   always("Brokers go on without it. Only decisions wait, until a majority of its nodes has elected another."),
	CoordinatorPowerOff: always("Brokers go on without it. What a majority had on disk stays decided."),
	CoordinatorPaused:   always(heldStill),
	CoordinatorResumed:  always(goesOn),
	CoordinatorFailed:   always(shutsItself),
	ClientKilled:        always("It cannot commit or leave its group, so it keeps its partitions until its session times out."),
	FaultInjected:       always("You asked for this. It lasts until it is healed."),
	FaultHealed:         always("From here on the cluster repairs by itself what the fault has left behind."),
	Lost:                always("Only the newest events are remembered."),

	CoordinatorActive:  always("A majority of the nodes voted for it. It alone decides who leads, and each decision is in their common log first."),
	BrokerGone:         always("A refused connection proves that there is no process. Mere silence would prove nothing: the session would have to run out."),
	SessionExpired:     always("Silence is no proof of death. So the coordinator waits for a whole session before it gives a broker up."),
	BrokerRegistered:   registrationRule,
	BrokerUnfenced:     always("It knows everything that was decided before it came. From here on it may lead, and join the in-sync replicas."),
	BrokerFenced:       always("No acknowledgement waits for it any more, and nobody may elect it until it has registered again."),
	BrokerShuttingDown: always("Others lead in its place before it ends, so clients lose no time."),
	TopicCreated:       always("Its partitions are spread over the brokers, each with a leader that takes writes and followers that copy them."),
	TopicExtended:      always("Keys lead to other partitions from here on. So records with the same key may now be in two of them."),
	TopicDeleted:       always("Every broker removes its replicas when it learns of it."),
	LeaderElected:      electionRule,
	LeaderLost:         always("No live replica is known to have every acknowledged record. It is better to wait than to lose some."),
	ISRShrunk:          always("Acknowledgements wait only for those that are left. Whoever left may not lead until it has caught up."),
	ISRGrown:           always("It has everything that is committed. From here on acknowledgements wait for it, and it may lead."),
	ELRChanged:         elrRule,

	BrokerAdded:           always("It holds nothing until partitions are created or moved to it."),
	BrokerDecommissioned:  always("Its replicas had moved to other brokers before it ended, so no partition has fewer copies."),
	BrokerUnregistered:    always("No partition is placed on it any more. Those that still name it lack a replica until they are reassigned."),
	ReassignmentBegun:     always("The new replicas copy the log as any follower does. No old one goes before all of them are in sync."),
	ReassignmentCompleted: always("Every new replica has all that is committed, so the old ones are not needed any more."),
	ReassignmentCancelled: always("No old replica had left yet, so there is nothing to copy back."),
	ReplicaRemoved:        always("The partition has moved to other brokers. If it comes back, it is copied from its start."),
	ConfigChanged:         always("It is an entry of the metadata log. Each broker goes by it as soon as it has read that far, without a restart."),
	ConfigIgnored:         always("Kafka has this config, so it is stored and described. brokersim behaves the same with any value of it."),
	ClientThrottled:       always("Nothing is lost. The client has to wait until its average is within the quota again."),

	GroupRebalancing:    always("The partitions are shared out anew. Each member hears of it with its next heartbeat, and joins again."),
	GroupMemberJoined:   always("The next generation will count on it, and give it its share."),
	GroupMemberLeft:     always("It said so, and nobody has to wait for its session to run out."),
	GroupMemberExpired:  always("What it owned goes to others. A commit that it sends late is refused."),
	GroupMemberReplaced: always("It has the same instance id, so it takes over what the process before it owned, without a rebalance."),
	GroupGeneration:     always("All members have joined, or the time for that was up. The group's leader shares out the partitions."),
	GroupStable:         always("Each partition belongs to one member. Only members of this generation may commit offsets."),
	GroupDeleted:        always("Its committed offsets are gone with it."),

	TransactionBegun:       always("Its records go into the logs at once. But whoever reads only what is committed stops before the first of them."),
	TransactionPrepared:    always("The decision is in a replicated log before any partition hears of it. So it is carried out, whoever dies."),
	TransactionEnded:       always("Readers go on past its records. By the marker they know whether to take them or to leave them out."),
	TransactionTimedOut:    always("An open transaction holds up the readers of its partitions, so it may not wait for ever for a dead producer."),
	ProducerFenced:         always("One producer at a time has a transactional id. What the one before still sends is known by its epoch, and refused."),
	TransactionalIDExpired: always("It has had no transaction for transactional.id.expiration.ms. Its producer has to begin anew."),
	TransactionsLoaded:     always("Whoever leads this partition decides these transactions, and finishes those that are decided."),
	TransactionsWait:       always("The state of transactions is in a partition like any other. Unless that can be written, none begins or ends."),

	UnderMinISR: always("Too few replicas would hold an acknowledged record. Producers retry until the ISR has grown again."),

	ClientRefused: always("The client asks for something that this cluster does not have."),
	ClientsWait:   always("Every connection is an open file to the system, and so is every log that is in use."),
	GroupsWait:    always("Committed offsets are in a partition like any other. Without its leader nobody can read or write them."),

	ZooKeeperSessionExpired: always("Its locks go to others. A client that is only cut off has noticed that by now, and has stopped relying on them."),

	LogRecovered:  recoveryRule,
	LogDamaged:    always("Every batch has a checksum, so a damaged record is noticed before anybody is given it."),
	LogTruncated:  always("The leader's log has other records there, or none. What is cut off was never committed, unless the election was unclean."),
	LogReset:      always("What would come next is below the start of the leader's log, so there is nothing to build on."),
	LogStartMoved: always("What lies below the start of a log is gone for every reader."),
	LogCompacted:  always("Only the newest record of each key has to stay."),
	EpochStarted:  always("Each leadership has a number of its own, and every record carries it. By these numbers a replica finds where its log parts from the leader's."),
	OffsetsLoaded: always("Whoever leads this partition answers the members of these groups."),
	HWAdvanced:    always("Every in-sync replica has the records below the high watermark. Only those are given to consumers."),
	CaughtUp:      always("It has every record that the leader has."),
	FetcherFailed: always("A follower asks its leader for records again and again, and learns from the coordinator if another one leads."),
}

func registrationRule(e Event) string {
	if clean, ok := e.get("clean").(bool); ok && !clean {
		return "It cannot prove that its disk still has all that it acknowledged. So it may not lead before it has copied the rest."
	}
	return "Each registration has a number. What an earlier process of this broker still says is told apart by it, and ignored."
}

func electionRule(e Event) string {
	why, _ := e.get("why").(string)
	unclean, _ := e.get("unclean").(bool)
	switch {
	case unclean:
		return "Nobody who has everything is alive. This topic prefers to go on, and allows an unclean election."
	case strings.HasPrefix(why, "preferred replica"):
		return "It is the first in the partition's list of replicas and in sync. So leaders stay spread over the brokers."
	case strings.HasPrefix(why, "from the ELR"):
		return "It is out of sync, yet has everything that was committed, because nothing could be committed without it."
	}
	return "It is in sync, so it has every record that was ever acknowledged with acks=all."
}

func elrRule(e Event) string {
	if set(e.get("elr")) == "{}" {
		return "Enough replicas are in sync again."
	}
	return "Too few replicas are in sync to commit anything. So whoever left last still has everything, and may lead if the others die."
}

func recoveryRule(e Event) string {
	if torn, ok := number(e.get("torn")); ok && torn > 0 {
		return fmt.Sprintf("A crash had left a record half written (%d bytes). It was never acknowledged.", torn)
	}
	return "It has read what lay on its disk, and found it whole up to there."
}

package event

// A Kind says what happened. The comments list the keys of Data.
type Kind string

// What happens to processes. The cluster emits these.
const (
	BrokerStarted       Kind = "broker.started"
	BrokerStopped       Kind = "broker.stopped" // controlled shutdown ended
	BrokerKilled        Kind = "broker.killed"
	BrokerPoweredOff    Kind = "broker.powered-off"
	BrokerPaused        Kind = "broker.paused"
	BrokerResumed       Kind = "broker.resumed"
	BrokerFailed        Kind = "broker.failed" // it gave up by itself: "error"
	CoordinatorStarted  Kind = "coordinator.started"
	CoordinatorKilled   Kind = "coordinator.killed"
	CoordinatorPowerOff Kind = "coordinator.powered-off"
	CoordinatorPaused   Kind = "coordinator.paused"
	CoordinatorResumed  Kind = "coordinator.resumed"
	CoordinatorFailed   Kind = "coordinator.failed" // it gave up by itself: "error"
	ClientKilled        Kind = "client.killed"      // the Node is a client's link, as in "client-ann"
	FaultInjected       Kind = "fault.injected"     // "fault" (id), "what"
	FaultHealed         Kind = "fault.healed"       // "fault", "what"
	Lost                Kind = "event.lost"         // a slow reader missed "count" events
)

// What the coordinator decides. These are emitted once per metadata offset, except for the first
// three, which are observations of the active coordinator.
const (
	CoordinatorActive  Kind = "coordinator.active" // "term"
	BrokerGone         Kind = "broker.gone"        // its process refused a connection: "broker", "epoch"
	SessionExpired     Kind = "session.expired"    // it was silent for too long: "broker", "epoch", "silent" (time.Duration)
	BrokerRegistered   Kind = "broker.registered"  // "broker", "epoch", "clean" (bool)
	BrokerUnfenced     Kind = "broker.unfenced"    // "broker", "epoch"
	BrokerFenced       Kind = "broker.fenced"      // "broker", "epoch", "reason"
	BrokerShuttingDown Kind = "broker.shutting-down"
	TopicCreated       Kind = "topic.created"  // "partitions", "rf"
	TopicExtended      Kind = "topic.extended" // it has more partitions: "partitions" (in all), "from" (before)
	TopicDeleted       Kind = "topic.deleted"  //
	LeaderElected      Kind = "leader.elected" // "leader", "epoch", "why", "from" (old leader, -1 none), "unclean" (bool)
	LeaderLost         Kind = "leader.lost"    // no replica is eligible: "from", "epoch"
	ISRShrunk          Kind = "isr.shrunk"     // "isr", "left" ([]int32 both)
	ISRGrown           Kind = "isr.grown"      // "isr", "joined"
	ELRChanged         Kind = "elr.changed"    // "elr"
)

// What administration brings about.
const (
	BrokerAdded           Kind = "broker.added"           // the cluster has one more broker, the Node
	BrokerDecommissioned  Kind = "broker.decommissioned"  // the Node is gone for good
	BrokerUnregistered    Kind = "broker.unregistered"    // "broker", "epoch"
	ReassignmentBegun     Kind = "reassignment.begun"     // "from", "to", "adding", "removing" ([]int32 all)
	ReassignmentCompleted Kind = "reassignment.completed" // "from", "to"
	ReassignmentCancelled Kind = "reassignment.cancelled" // "from" (the replicas that it keeps), "to"
	ReplicaRemoved        Kind = "replica.removed"        // the Node has deleted its log of a partition that has moved away
	ConfigChanged         Kind = "config.changed"         // "of" (a topic, brokers or a quota's entity, in words), "name", "value" (missing if it is deleted)
	ConfigIgnored         Kind = "config.ignored"         // "of", "name", "instead" (what does its job, if anything); the config has no effect; once for each name
	ClientThrottled       Kind = "client.throttled"       // "client", "quota" (its key), "delay" (time.Duration)
)

// What is committed about groups. These are emitted once per metadata offset. All have "group".
// If the "member" connects through a link of the cluster, "link" is the link's name; "leader-link" and
// "old-link" are the same for "leader" and "old".
const (
	GroupRebalancing    Kind = "group.rebalancing"     // a generation is over: "generation", "member" (who caused it, or ""), "why"
	GroupMemberJoined   Kind = "group.member-joined"   // "member", "instance", "client", "host"
	GroupMemberLeft     Kind = "group.member-left"     // it said so: "member", "why"
	GroupMemberExpired  Kind = "group.member-expired"  // it was removed: "member", "why"
	GroupMemberReplaced Kind = "group.member-replaced" // a static member's next process: "member", "old", "instance"
	GroupGeneration     Kind = "group.generation"      // a generation is formed: "generation", "members" (how many), "leader" (the group leader), "protocol"
	GroupStable         Kind = "group.stable"          // its assignment is committed: "generation", "members"
	GroupDeleted        Kind = "group.deleted"         //
)

// What is committed about a transactional id. The id's broker emits these, with its partition of
// __transaction_state. All have "id", and the "producer" and "epoch" that the id had before.
const (
	TransactionBegun       Kind = "transaction.begun"      // its first partition is added
	TransactionPrepared    Kind = "transaction.prepared"   // it is decided: "commit" (bool), "partitions" (how many), "resumed" (bool: an earlier broker of the id decided it)
	TransactionEnded       Kind = "transaction.ended"      // every partition has its marker: "commit", "partitions"
	TransactionTimedOut    Kind = "transaction.timed-out"  // "timeout" (time.Duration)
	ProducerFenced         Kind = "producer.fenced"        // another producer has taken the id
	TransactionalIDExpired Kind = "transaction.id-expired" //
)

// What happens to all transactional ids of a partition of __transaction_state.
const (
	TransactionsLoaded Kind = "transactions.loaded" // this broker serves them: "ids", "open" (how many), "epoch"
	TransactionsWait   Kind = "transactions.wait"   // they cannot go on: "why"; once per outage
)

// What brokers tell of their clients. Who asks for more than a limit allows is refused, too, and told by
// the active coordinator if that is a limit of groups.
const (
	ClientRefused Kind = "client.refused" // it asked for a feature that this cluster does not have, or for more than a limit allows: "client" (address and, if it said one, client id), "what", "why"
	ClientsWait   Kind = "clients.wait"   // no client can connect for now: "why"; once, whichever broker it is
	GroupsWait    Kind = "groups.wait"    // the groups of this partition of __consumer_offsets cannot go on: "why"; once per outage
)

// ZooKeeperSessionExpired says that a client of the doors for ZooKeeper was silent for too long: "session"
// (int64), "timeout" (time.Duration), "ephemerals" (how many went with it). It is emitted once.
const ZooKeeperSessionExpired Kind = "zookeeper.session-expired"

// What replicas do. The broker that hosts the replica emits these.
const (
	LogRecovered  Kind = "log.recovered"   // "leo", "torn" (bytes cut from the tail)
	LogDamaged    Kind = "log.damaged"     // "error" (file and position), "stays" (bool: the replica goes on, because no other has better data)
	LogTruncated  Kind = "log.truncated"   // "from", "to" (offsets), "why"
	LogReset      Kind = "log.reset"       // "to": the whole log is dropped and refetched from this offset
	LogStartMoved Kind = "log.start-moved" // "from", "to" (offsets): the records between them are deleted; "why"
	LogCompacted  Kind = "log.compacted"   // "from", "to" (the offsets that were dirty); about the part that was rewritten: "records", "kept", "bytes", "left"
	OffsetsLoaded Kind = "offsets.loaded"  // this replica leads, and its broker serves the groups of this partition: "groups", "offsets" (how many), "epoch"
	EpochStarted  Kind = "epoch.started"   // this replica leads: "epoch", "offset"
	HWAdvanced    Kind = "hw.advanced"     // "hw"; only on request
	CaughtUp      Kind = "replica.caught-up"
	UnderMinISR   Kind = "isr.under-min"  // the leader rejected a write with acks=all: "isr", "min" (min.insync.replicas); once for each ISR
	FetcherFailed Kind = "fetcher.failed" // "leader", "error"; once per outage
)

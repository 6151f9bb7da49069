// Package metadata defines the state that all nodes of a cluster agree on, the changes that lead
// from one such state to the next, and the vocabulary for both.
//
// The package makes no decisions and never blocks. Package coordinator/state decides; packages
// coordinator and broker carry its decisions to the brokers. Everything here is a value that is
// never written to once it is published, so a reader may keep it.
//
// # How the agreement travels
//
//	commands ──► coordinator/state.Apply ──► deltas ──► the log __cluster_metadata
//	 (Raft)              │                                      │ brokers fetch it
//	                     ▼                                      ▼
//	                   Image  ═════════ equal bytes ═════════ Image
//
// An [Image] is one immutable state of the cluster. A [Delta] is one change to it; all deltas of
// one command carry the command's metadata offset. [Image.Apply] copies what the deltas touch and
// shares the rest, so that its cost does not depend on how much there is. A node that is too far
// behind is sent the whole Image instead. Equal images have equal bytes, however they came about.
//
// # Words
//
// Each word has one meaning throughout the project. All ends are exclusive.
//
//	record                 what a producer sends: key, value, headers, timestamp
//	batch                  records that were sent together; the unit on disk and on the wire
//	log start offset       the first offset that is still kept
//	log end offset (LEO)   the offset that the next record will get
//	high watermark (HW)    the first offset that is not committed; start ≤ HW ≤ LEO
//	committed record       a record below the HW: it survives whatever the cluster survives
//	segment                one file of a log, named after its first offset
//	divergence             two replicas hold different records at the same offset
//	truncation             cutting off the tail of a log where it diverges from the leader's
//
//	topic                  a named set of partitions; its id tells it from a later one of the same name
//	partition              one ordered log of a topic (networks are cut and healed, not partitioned)
//	replicas               the brokers that hold a partition, in order of preference
//	reassignment           a partition's move to other replicas; meanwhile it has the old and the new
//	preferred leader       the first of the replicas
//	leader                 the replica that takes writes; Raft's leader is called the active
//	                       coordinator, a consumer group's the group leader
//	follower               a replica that fetches from the leader, as a consumer would
//	ISR                    the in-sync replicas, including the leader: all of them must have a record
//	                       before it is committed
//	maximal ISR            the ISR plus the replicas that a pending change would add; the HW is
//	                       computed from their log ends
//	min ISR                min.insync.replicas, but never more than there are replicas
//	ELR                    eligible leader replicas (KIP-966): no longer in sync, but they hold
//	                       everything committed, since nothing is committed below min ISR
//	last known leader      the broker that led when the ISR became empty
//	unclean election       elects a leader that may lack committed records: available, not complete
//	recovering             said of an uncleanly elected leader until it reports that it has recovered
//
//	leader epoch           number of one leadership of one partition; every batch carries it
//	partition epoch        version of a partition's state, for compare and set
//	broker epoch           number of one registration: the metadata offset that made it; a request
//	                       with an older one comes from a zombie
//	metadata offset        position of an entry in the metadata log; gaps are legal
//	incarnation            one process of a broker; it keeps its broker epoch however often it registers
//
//	coordinator            what Kafka calls the controller; its nodes elect an active one by Raft
//	registered             known to the cluster; a registered broker starts out fenced
//	fenced                 leads nothing and is in no ISR: its heartbeats are missing, or it has not
//	                       caught up with the metadata log yet
//	unfenced               takes part
//	shutting down          in controlled shutdown (KIP-841): leads nothing any more, about to be gone
//	clean restart          restart of a broker that proved that its disk still holds everything that
//	                       it ever reported to anyone
//
//	group, member          consumers that share the partitions of topics, and one of them
//	generation             number of one assignment of partitions to the members
//	facts                  what is committed about a group: members, generation, assignments
//	the group's broker     the broker that serves a group (Kafka: group coordinator)
//	commit                 of a record, of a Raft entry, or of an offset: always say which
//
// Verbs, too, have one meaning:
//
//	stage, write, sync     a batch gets its place in the log; the file has it; it survives a power loss
//	lend, give back        hand over shared memory without a copy (package slab), and part with it
//	parcel                 a message between nodes that travels as a Go value, since no fault could meet it
//	propose                a leader asks for another ISR; the metadata log says whether it came
//	begin (a role)         what a replica does once nothing of its previous role is left to write
//	request a tick         say that time alone may change something, so that Tick must look
//	queue, wake            leave a change for another goroutine, and make it act at once
//	back off               leave alone what has failed, for a while
//	sleep                  wait for a time or a context and for nothing else (package clock)
//	await                  wait for something else, which the rest of the name says
//	durable                the disk remembers it, whatever happens to the process
//
// Offsets and broker epochs are int64, epochs and ids int32, as in the protocol. The different
// types keep the two from being swapped by mistake.
//
// # Configs
//
// configs.go is the table of the configs that have an effect: for each its type, our default and Kafka's,
// and the field of [TopicConfig] or [BrokerConfig] that it sets. Kafka's other configs (configs_kafka.go)
// are only checked, stored and described. No other package parses or checks a config; a name that is in
// neither table is an [ErrInvalidConfig]. Read [ConfigEdition] before you add one.
// The quotas of clients are no configs: they have entities and keys of their own (quotas.go).
//
// # Encoding
//
// encoder.go defines how values become bytes; deltas, images and the coordinator's commands share
// the encoding. The first byte is [Version]. A [Decoder] accepts any bytes: it returns
// [ErrMalformed], never panics, and allocates at most a small multiple of their length.
// testdata/golden.txt pins the bytes, because they are on people's disks.
//
// # Errors
//
// errors.go defines every error that a client can see, under Kafka's name. The other packages
// wrap such an error once, with %w and the place where it occurred; package wire maps the
// errors to Kafka's codes.
//
// # Groups
//
// For each group the image keeps the bytes that define it: a complete set of facts, and the changes
// since (groups.go). They are opaque here. [GroupPartition] determines the group's broker.
//
// Start reading at image.go, then delta.go.
package metadata

// Package broker is a Kafka server that hosts replicas.
//
// A broker owns a disk with the logs of its replicas and has two listeners: INTERNAL, for the other
// nodes, and CLIENTS. Behind both stands one handler that speaks Kafka's protocol. A broker decides
// nothing about the cluster: the active coordinator decides which replicas the broker hosts and
// which of them lead, and the broker learns of it from the log __cluster_metadata. A broker decides
// nothing about a partition either: package replication does. What is left for this package is to
// carry bytes between those that decide, and to start and stop cleanly.
//
//	 clients, followers                            coordinator nodes
//	       │                                    ▲      ▲      │      ▲
//	       ▼ Produce, Fetch, ...     heartbeats │      │      │      │ admin requests,
//	┌─────────────┐   ┌──────────────────────┐  │      │      │      │ producer ids
//	│ wire.Server │   │ session              ├──┘      │      │      │
//	└──────┬──────┘   └──────────────────────┘         │      │      │
//	       ▼                                    AlterPartition│      │
//	┌─────────────┐   forward                          │      │      │
//	│ Handle      ├─────────────────────────────────────────────────-┘
//	│ (api_*.go)  │   ┌──────────────────────┐         │      ▼ __cluster_metadata
//	└──────┬──────┘   │ alterer              ├─────────┘   ┌───────────────────┐
//	       │          └──────────▲───────────┘             │ metadata follower │
//	       │                     │ proposals               └────┬──────────┬───┘
//	       ▼                     │                              │          │ image
//	┌────────────────────────────┴──┐  make, delete, instruct   │          ▼
//	│ replicas (replication.Replica)│◄──────────────────────────┘       handlers
//	│ each with its partition.Log   │
//	└───────▲───────────────────────┘
//	        │ append, truncate
//	┌───────┴───────┐  Fetch   ┌────────────────┐
//	│ fetchers      ├─────────►│ leader brokers │   one for each, over peer.go
//	└───────────────┘          └────────────────┘
//
// # Rules
//
//   - A broker holds no pointer to another node, only a dial function and addresses. Each purpose
//     has a connection of its own, so that a long poll delays no heartbeat and an admin request
//     delays no ISR change.
//   - Only the metadata log changes which replicas there are and what they do, in its order, and
//     never before it contains the broker's own registration: an older state may have deleted
//     topics whose names now belong to live logs.
//   - An image is published after the replicas were told of it. So a client that is shown a new
//     leader finds it leading.
//   - The metadata follower waits for no partition's disk, except to make a new log. Roles that
//     need the disk begin in another goroutine, and logs are deleted in another one (removals.go).
//   - The disk remembers the epoch under which the broker is registered before the broker asks to
//     be unfenced. At the next start that epoch, the disk's session and the clean-shutdown file
//     tell whether anything that others count on can be lost (incarnation.go, KIP-966).
//   - The disk remembers where a log starts before anybody is told: the client of a DeleteRecords,
//     or the leader by a follower's fetch (log_starts.go). A disk that has forgotten it proves
//     nothing.
//   - A disk that fails takes the broker down, through Config.Failed. So does damage in the log of
//     a leader that another replica can replace. Nothing is retried.
//   - Whatever a timer starts passes the gate before it decides anything, so that a broker that was
//     paused decides by what is true when it goes on.
//   - Package groups handles the requests of consumer groups.
//   - Bad input leads to an error in the answer or to a closed connection.
//
// # Life
//
// Start opens the disk, recovers every log, decides what the restart means, begins to serve, and
// registers the broker in the background. The answer to the registration is the broker epoch. From
// then on the broker follows the metadata log. Once it has come to its own registration there, it
// makes its replicas, and its heartbeats ask for it to be unfenced. Requests wait briefly for that
// (dispatch.go: awaitReady). Shutdown has leaderships moved
// away first, Stop ends at once but cleanly, and Close ends like a crash. All three join every
// goroutine.
//
// # The disk
//
//	meta.properties                   which broker of which cluster the disk belongs to
//	broker-epoch                      the last registration and its disk session
//	.kafka_cleanshutdown              there after a clean stop: the epoch, and every log's end
//	replication-offset-checkpoint     high watermarks
//	log-start-offset-checkpoint       where logs start, if not at offset 0
//	cleaner-offset-checkpoint         how far each log is compacted
//	recovery-point-offset-checkpoint  how far each log is durable, for Kafka's tools
//	orders-0/                         one log: see package partition
//	orders-0.*-delete/                a log being removed, gone after the next start at the latest
//
// # Where to start reading
//
// broker.go puts the parts together. Then follow a registration: registration.go, heartbeat.go,
// coordinator_channel.go. Then a change of the cluster: metadata.go, replicas.go, fetchers.go. Then
// a record: apis.go, dispatch.go, api_produce.go, api_fetch.go and, from the other side, peer.go. Then a
// group: api_find_coordinator.go, and package groups.
package broker

// Package broker, which tests need not import, is a Kafka server that hosts replicas.
//
// A broker owns a disk with the logs of its replicas. It has an INTERNAL listener for the other nodes, a CLIENTS
// listener, and optionally more listeners for clients. One handler serves Kafka's protocol on all of them. A broker
// makes no decisions about the cluster: the active coordinator (Kafka's controller) decides which replicas the broker
// hosts and which of them lead, and the broker reads these decisions from the metadata log, __cluster_metadata. The
// replication rules of a partition are in package replication. This package connects the two to the network and the
// disk, and starts and stops the broker.
//
//	 clients, followers                            coordinator nodes
//	       │                                    ▲      ▲      │      ▲
//	       ▼ Produce, Fetch, ...     heartbeats │      │      │      │ admin requests,
//	┌─────────────┐   ┌──────────────────────┐  │      │      │      │ producer ids
//	│ wire.Server │   │ lifecycleManager     ├──┘      │      │      │
//	└──────┬──────┘   └──────────────────────┘         │      │      │
//	       ▼                                    AlterPartition│      │
//	┌─────────────┐   forward                          │      │      │
//	│ Handle      ├──────────────────────────────────────────────────┘
//	│ (api_*.go)  │   ┌──────────────────────┐         │      ▼ __cluster_metadata
//	└──────┬──────┘   │ alterPartitionManager├─────────┘   ┌───────────────────┐
//	       │          └──────────▲───────────┘             │ metadata follower │
//	       │                     │ proposals               └────┬──────────┬───┘
//	       ▼                     │                              │          │ image
//	┌────────────────────────────┴──┐  create, update, delete   │          ▼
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
//   - A broker holds no pointer to another node, only a dial function and addresses. Each kind of request has its own
//     connection, so a long poll does not delay a heartbeat and an admin request does not delay an ISR change.
//   - Only the metadata log changes which replicas exist and what their roles are, in log order. Nothing is applied
//     until the log contains the broker's own registration, because an older state may contain deleted topics whose
//     names now belong to live logs.
//   - A broker fails instead of following coordinator nodes that have lost their log (registration.go).
//   - A metadata image is published only after the replicas have applied it. So when a client sees a new leader, that
//     replica already leads.
//   - The metadata follower waits for the disk only to create a new log. Role changes that need the disk run in
//     another goroutine, and so does the deletion of logs (package logdir).
//   - The broker writes its broker epoch to disk before it asks to be unfenced. At the next start, that epoch, the
//     disk's boot id and the clean-shutdown file show whether acknowledged data may have been lost (KIP-966). The
//     boot id (vfs.FS.Session) changes with every power loss.
//   - A new log start offset is written to disk before it is reported, either to the client of a DeleteRecords or to
//     the leader in a follower's fetch. If that checkpoint is lost, the restart is unclean.
//   - A disk failure stops the broker, through Config.Failed. So does corruption in the log of a leader that another
//     replica can replace. Nothing is retried.
//   - Work that a timer starts passes the gate (package internal/base/gate, which blocks while the broker is paused)
//     before it decides anything. So a resumed broker acts on current state.
//   - Package groups handles the requests of consumer groups, and package fetch handles Fetch. Package logdir owns the
//     disk, and lists its files. Package hosted has the table of replicas.
//   - Bad input leads to an error in the response or to a closed connection.
//
// # Lifecycle
//
// Start opens the disk, recovers every log, decides whether the restart is clean, begins to serve, and registers the
// broker in the background. The registration returns the broker epoch. From then on the broker follows the metadata
// log. When it reaches its own registration there, it creates its replicas, and its heartbeats ask the coordinator to
// unfence it. Requests wait until then (dispatch.go: awaitReady). Shutdown first has the leaderships moved to
// other brokers, Stop ends the broker immediately but cleanly, and Close ends it like a crash. All three wait for
// every goroutine to exit.
//
// # Where to start reading
//
// broker.go and parts.go assemble the broker. For registration, read registration.go, heartbeat.go and
// coordinator_channel.go. For metadata changes, read metadata.go, replicas.go and fetchers.go. For the path of a
// record, read apis.go, dispatch.go, api_produce.go, package fetch and, for the follower's side, peer.go. For consumer
// groups, read api_find_coordinator.go and package groups.
package broker

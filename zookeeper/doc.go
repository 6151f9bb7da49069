// Package zookeeper is a coordinator node's door for ZooKeeper's clients.
//
//	                       ┌─ read.go ──► the tree of users' znodes, and the view of Kafka's
//	client ──► session.go ─┤                        ▲
//	   ▲                   └─ write.go ──► Raft ──► Door.Apply, on every node
//	   └────── outbox.go ◄──── watches.go ◄─────────┘
//
// Users' znodes are a state machine in the coordinator's Raft log (package coordinator/znode). Kafka's
// are computed from the metadata image, and a write to one becomes the request that a broker would
// forward (package view). Package jute is the wire format.
//
// # ZooKeeper's guarantees, and what keeps them
//
//   - Writes are linearizable: each is an entry of one log, and is answered when this node has applied
//     it. If nobody knows whether it will be, the connection is closed.
//   - A client's requests take effect in order: its writes enter the log in order, several at a time,
//     and a read is answered between the entries of the writes around it (pipeline.go).
//   - Reads are local, and may be old. But no client goes back in time: a session comes to a connection
//     by an entry of the log, which is later than all that it has seen. Sync is such an entry, too.
//   - A client hears of a change by its watch before any answer shows it: one lock covers an entry with
//     its events, and a read with its answer. It is a leaf but for the outboxes, and nobody waits under it.
//   - A client knows that it is cut off before its session ends: it is answered only while the active
//     node has recently been told that it lives (session.go: vouch).
//
// # What is left out
//
// Authentication and ACLs other than world:anyone, quotas, reconfiguration, read-only mode, observers.
//
// Start reading at door.go, then session.go and pipeline.go.
package zookeeper

// Package zookeeper, which tests need not import, is the ZooKeeper server of a coordinator (Kafka's controller) node.
// The server type is [Server].
//
//	                       ┌─ read.go ──► the tree of users' znodes, and the view of Kafka's
//	client ──► session.go ─┤                        ▲
//	   ▲                   └─ write.go ──► Raft ──► Server.Apply, on every node
//	   └────── outbox.go ◄──── watches.go ◄─────────┘
//
// Users' znodes are a state machine in the coordinator's Raft log (package coordinator/znode). Kafka's znodes are
// computed from the metadata image, and a write to one is translated to the admin request that a broker would forward
// (package view). Package jute is the wire format.
//
// # How ZooKeeper's guarantees are met
//
//   - Writes are linearizable: each is an entry of one log, and its response is sent when this node has applied it.
//     If the outcome of a write is unknown, the connection is closed.
//   - A client's requests take effect in order: its writes enter the log in order, several at a time, and a read is
//     executed between the entries of the writes around it (pipeline.go).
//   - Reads are local and may be stale, but a client never sees older state than it saw before. Attaching a session
//     to a connection is itself a log entry, which is newer than everything that the client has seen. Sync is such an
//     entry too.
//   - A client receives a watch event before any response that reflects the change. One lock covers applying an entry
//     and queueing its events, and also executing a read and queueing its response. Only the outbox locks are taken
//     under it, and nothing blocks while holding it.
//   - A client notices that it is disconnected before its session expires, because it gets responses only while the
//     active node has recently confirmed the session (touch in session.go).
//
// # ACLs
//
// A connection's identities are its address and its digest logins (auth.go). Each write carries them into the Raft log,
// so every node checks it against the ACLs at that point of the log. Reads and watch events are checked locally.
//
// # Not supported
//
// SASL, TLS, a super user, quotas, reconfiguration, read-only mode, observers.
//
// Start reading at server.go, then session.go and pipeline.go.
package zookeeper

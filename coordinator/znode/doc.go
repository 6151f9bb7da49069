// Package znode, which tests need not import, is the state machine of the ZooKeeper server of the coordinator (Kafka's
// controller): the znodes that users store, and their sessions. It is pure. A [Tree] is immutable, and [Tree.Apply]
// derives the next one from a [Command] in Raft's log, identically on every node. It corresponds to ZooKeeper's
// DataTree, with the checks of PrepRequestProcessor.
//
// Kafka's znodes are not here: package zookeeper/view computes them from the metadata image.
//
// # Rules
//
//   - A zxid is the index of an entry in Raft's log, as a metadata offset is.
//   - A command is atomic. It carries its own timestamp, and the identities of the client that sent it.
//   - A session is attached to one connection at a time, and commands from an older connection change nothing. So a
//     write whose connection is lost either takes effect before its client has reconnected, or never does.
//   - A session ends once, and the same entry deletes its ephemeral znodes.
//
// Start reading at tree.go, then command.go, write.go and acl.go.
package znode

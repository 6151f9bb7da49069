// Package znode is the state machine behind the coordinator's ZooKeeper door: the znodes that users
// store, and their sessions. It is pure. A [Tree] is immutable, and [Tree.Apply] makes the next one from
// a [Command] in Raft's log, alike on every node. In ZooKeeper this is DataTree, with the checks of
// PrepRequestProcessor.
//
// Kafka's znodes are not here: package zookeeper/view computes them from the metadata image.
//
// # Rules
//
//   - A zxid is the index of an entry in Raft's log, as a metadata offset is.
//   - A command changes all that it asks for, or nothing. Time travels in it.
//   - A session is attached to one connection at a time. What comes by an older one changes nothing. So
//     a write whose connection is lost has taken effect before its client is back, or never will.
//   - A session ends once, and its ephemeral znodes go in the same entry.
//
// Start reading at tree.go, then command.go and write.go.
package znode

// Package offsets, which tests need not import, stores the committed offsets of consumer groups. It defines the records
// of __consumer_offsets, the table that results from them, and when offsets expire. It is pure: no goroutine, lock,
// clock or disk. Whether a client may commit is decided by CheckCommit in package consumergroup.
//
//	key                               value
//	OffsetCommitKey                   OffsetCommitValue: the offset, metadata, when; null deletes
//	(group, topic, partition)
//	GroupMetadataKey (group)          GroupMetadataValue without members: the group outlives its
//	                                  last offset; null deletes. Members are stored in Raft
//
// Both formats are Kafka's, so tools that read the topic understand it, and a topic that Kafka wrote can
// be read here: the members of its groups are ignored and only the offsets count. Values have version 4,
// which also contains the topic's id, so that an offset of a topic that was deleted and created
// again is not treated as an offset of the new topic. Version 1 is written if the client itself
// says when the offset expires.
//
// A commit in a transaction is the same record, in a batch of its producer. It takes effect with the commit
// marker (pending.go).
//
// A new leader of a partition appends a no-op, and reads the partition from its start into a [Table].
// [NoOpKey] is the key of a tombstone of a group without a name, which no real group can have.
package offsets

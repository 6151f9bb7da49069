// Package metadata, which tests need not import, defines the cluster state that all nodes agree on, the changes to that
// state, and the errors and configs that the other packages share.
//
// The package makes no decisions and never blocks. Package coordinator/state, the state machine of the coordinator
// (Kafka's controller), makes the decisions, and packages coordinator and broker deliver them to the brokers. Every
// value here is immutable once it is published, so a reader may keep it.
//
// # How metadata reaches the brokers
//
//	commands ──► coordinator/state.Apply ──► deltas ──► the log __cluster_metadata
//	 (Raft)              │                                      │ brokers fetch it
//	                     ▼                                      ▼
//	                   Image  ═════════ equal bytes ═════════ Image
//
// An [Image] is one immutable state of the cluster. A [Delta] is one change to it; all deltas of one command carry
// the command's metadata offset, its position in the metadata log (gaps are allowed). [Image.Apply] copies what the
// deltas touch and shares the rest, so its cost does not depend on the size of the cluster. A node that is too far
// behind receives a whole Image instead. Equal images have the same encoding, regardless of the deltas that
// produced them.
//
// # Terms
//
// docs/glossary.md defines the terms. All ends are exclusive: the log end offset is the offset of the next record,
// and the high watermark is the first offset that is not committed. Four words have several meanings:
//   - "Leader" alone is a partition's leader. Raft's leader is called the active coordinator, and a consumer
//     group's is the group leader.
//   - "Coordinator" alone is the Raft quorum. The group coordinator and the transaction coordinator are brokers, as
//     in Kafka.
//   - "Epoch" is a leader epoch (one leadership of a partition), a partition epoch (the version of a partition's
//     state), a broker epoch (one registration of a broker) or a producer epoch.
//   - "Commit" applies to a record (it is below the high watermark), a Raft entry, a consumer offset or a
//     transaction.
//
// As in the protocol, offsets and broker epochs are int64, while leader epochs, partition epochs and broker ids are
// int32. The different types keep them from being swapped by mistake.
//
// # Configs
//
// configs.go is the table of the configs that have an effect. It gives each one's type, our default and Kafka's,
// and the field of [TopicConfig] or [BrokerConfig] that it sets. Kafka's other configs (configs_kafka.go) are only
// validated, stored and described. No other package parses or validates a config, and a name that is in neither
// table is an [ErrInvalidConfig]. An edition is a version of the set of configs and their accepted values; read
// [ConfigEdition] before you add a config. Client quotas are not configs; they have their own
// entities and keys (quotas.go).
//
// # Encoding
//
// encoder.go defines the binary encoding that deltas, images and the coordinator's commands share. The first byte
// is [Version]. A [Decoder] is safe on any input: it returns [ErrMalformed], never panics, and allocates at most a
// small multiple of the input's length. testdata/golden.txt pins the encoding, because it is stored in users' data
// directories.
//
// # Errors
//
// errors.go defines every error that a client can see, under Kafka's name. The other packages wrap such an error
// once, with %w and the place where it occurred. Package wire maps the errors to Kafka's codes.
//
// # Groups
//
// For each group the image keeps the encoded group metadata: a snapshot and the changes since (groups.go). This
// package treats them as opaque bytes. [GroupPartition] determines the group coordinator.
//
// Start reading at image.go, then delta.go.
package metadata

// Package logdir manages the log directory of one broker, as Kafka's LogManager does. Package partition implements
// each log. This package decides which logs exist, and runs the background work on them: checkpoints, flush.ms,
// retention, compaction, scrubbing and removal.
//
// A broker uses its [Manager] in this order:
//
//  1. [Manager.Recover] opens every log, and decides whether the broker may have lost data (incarnation.go, KIP-966).
//  2. The broker runs [Manager.Loops], and calls [Manager.SaveEpoch] after each registration.
//  3. For each replica that the metadata log assigns to it, the broker calls [Manager.Open] and [Manager.Maintain].
//     When the replica leaves, it calls [Manager.Discard].
//  4. A clean stop calls [Manager.WriteCleanShutdown], and every stop calls [Manager.Close].
//
// # The disk
//
//	meta.properties                   which broker of which cluster the disk belongs to
//	broker-epoch                      the last registration and the disk's boot id at that time
//	.kafka_cleanshutdown              there after a clean stop: the epoch, and every log's end
//	replication-offset-checkpoint     high watermarks
//	log-start-offset-checkpoint       where logs start, if not at offset 0
//	cleaner-offset-checkpoint         how far each log is compacted
//	recovery-point-offset-checkpoint  how far each log is durable, for Kafka's tools
//	orders-0/                         one log: see package partition
//	orders-0.*-delete/                a log being removed, gone after the next start at the latest
package logdir

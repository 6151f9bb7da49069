package broker

import "github.com/brokersim/brokersim/metadata"

// highWatermarksFile records each replica's high watermark every few seconds, in the format of
// Kafka's replication-offset-checkpoint: a version, a count, and a line "topic partition offset"
// for each. A high watermark that is too low only has to be learned again. One above the log's end
// shows that the log has lost something (incarnation.go), and is clamped.
const highWatermarksFile = "replication-offset-checkpoint"

// highWatermarks maintains highWatermarksFile. A log that ends below its checkpointed high watermark is considered to
// have lost data, so an entry must be removed together with its log. The methods are safe for concurrent use.
type highWatermarks struct{ checkpointFile }

// write updates the file with the result of collect. It calls collect only once it holds the lock, because a log may
// be removed while write waits for the lock.
func (f *highWatermarks) write(collect func() offsetCheckpoint) error {
	defer f.lock()()
	return f.replace(collect())
}

func (f *highWatermarks) has(tp metadata.TopicPartition) bool {
	defer f.lock()()
	_, there := f.written[tp]
	return there
}

package simulation

import (
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
	"github.com/brokersim/brokersim/metadata"
)

// logStarts tracks log start offsets, from cluster events. A log recognizes a producer's retry by the
// batches that it has or once had. A replica whose copy began after a batch was deleted does not know
// that batch, and as a leader appends the retry as a duplicate. A Kafka replica does the same.
type logStarts struct {
	logs map[replica]int64
	led  map[leadership]int64 // where the leader's log started when it began to lead
}

type replica struct {
	node      string
	partition metadata.TopicPartition
}

type leadership struct {
	partition metadata.TopicPartition
	epoch     int32
}

// Starts records an event about a log start offset, or about a replica that begins to lead.
func (h *History) Starts(e event.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.starts.logs == nil {
		h.starts = logStarts{map[replica]int64{}, map[leadership]int64{}}
	}
	at := replica{e.Node, metadata.TopicPartition{Topic: e.Topic, Partition: e.Part}}
	switch e.Kind {
	case event.LogReset, event.LogStartMoved:
		h.starts.logs[at] = payload.Of[payload.LogChange](e.Data).To
	case event.EpochStarted:
		epoch := payload.Of[payload.EpochStart](e.Data).Epoch
		h.starts.led[leadership{at.partition, epoch}] = h.starts.logs[at]
	}
}

// A recordCopy is one position in a log where a record was seen.
type recordCopy struct {
	offset int64
	epoch  int32 // of the leader that wrote it
}

// firstCopyDeleted reports whether the first copy had been deleted when the leader that wrote the second one
// began to lead.
func (s logStarts) firstCopyDeleted(at metadata.TopicPartition, first, second recordCopy) bool {
	return first.offset < s.led[leadership{at, second.epoch}]
}

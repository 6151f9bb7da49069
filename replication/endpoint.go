package replication

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A LeaderEndpoint is a Fetcher's connection to the leader's broker. It uses a fetch session (KIP-227): a request
// lists only the partitions that changed since the previous request, and a response only those with changes. Only
// one goroutine at a time may call Fetch.
type LeaderEndpoint interface {
	// Fetch sends one request and waits for the response. When ctx ends, it returns an error immediately. After any
	// error the session is considered lost, and the next request is Full. The caller may reuse the slices in req
	// once Fetch has returned.
	//
	// ErrFetchSessionIDNotFound and ErrInvalidFetchSessionEpoch come from a healthy leader that no longer has the
	// session. Any other error means that the leader could not be reached.
	Fetch(ctx context.Context, req FetchRequest) (FetchResponse, error)
	// Hurry interrupts the long poll in progress: the leader responds immediately with the data that it has. Hurry
	// is called from other goroutines than Fetch.
	Hurry()
	Close() error
}

// A FetchRequest asks the leader for the next records of some partitions.
type FetchRequest struct {
	MaxWait  time.Duration // how long the leader may wait for MinBytes
	MinBytes int
	MaxBytes int
	// Full is true if Partitions lists all partitions and a new session begins.
	Full       bool
	Partitions []FetchPartition            // those that are new or whose fields have changed
	Forgotten  []metadata.TopicIDPartition // no longer wanted in the session; none if Full
	// Standing is true if the follower would repeat this request after an empty response, unless Hurry is called.
	Standing bool
}

// A FetchPartition is a follower's position in one partition.
type FetchPartition struct {
	ID                 metadata.TopicIDPartition
	Topic              string // the topic's name
	CurrentLeaderEpoch int32  // the leader epoch that the follower knows
	FetchOffset        int64  // the follower's log end offset
	LastFetchedEpoch   int32  // leader epoch of the record before FetchOffset; -1 if the log is empty
	LogStartOffset     int64  // the follower's durable log start offset
	MaxBytes           int
}

// A FetchResponse is the leader's response. It lists only partitions with changes.
type FetchResponse struct {
	Partitions []FetchedPartition
}

// A FetchedPartition is the leader's response for one partition.
type FetchedPartition struct {
	ID             metadata.TopicIDPartition
	HighWatermark  int64       // -1 if Err is set
	LogStartOffset int64       // also set with ErrOffsetOutOfRange; -1 if not known
	Records        []slab.Span // whole batches in each; only the very last batch may be cut off
	// Diverging is set if the follower's log diverges from the leader's. It is the newest epoch up
	// to LastFetchedEpoch that the leader knows, and where that epoch ends in the leader's log.
	Diverging *partition.EpochEnd
	Err       error // one of the sentinel errors of package metadata
}

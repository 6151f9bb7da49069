package replication

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A LeaderEndpoint reaches the broker that a Fetcher fetches from. It uses a fetch session
// (KIP-227): a request names only the partitions that have changed since the previous request, and
// an answer only those with news. Only one goroutine at a time may call Fetch.
type LeaderEndpoint interface {
	// Fetch sends one request and waits for its answer. When ctx ends it returns at once, with an
	// error. After any error the session counts as lost, and the next request is Full. The lists in
	// req belong to the caller again once Fetch has returned.
	//
	// ErrFetchSessionIDNotFound and ErrInvalidFetchSessionEpoch come from a leader that is well and
	// has only forgotten the session. Any other error means that the leader could not be reached.
	Fetch(ctx context.Context, req FetchRequest) (FetchResponse, error)
	// Hurry has the leader answer the request that is under way with what it has. It is called from
	// other goroutines.
	Hurry()
	Close() error
}

// A FetchRequest asks the leader for the next records of some partitions.
type FetchRequest struct {
	MaxWait  time.Duration // how long the leader may wait for MinBytes
	MinBytes int
	MaxBytes int
	// Full says that Partitions names all partitions, and that a new session begins.
	Full       bool
	Partitions []FetchPartition            // those that are new or whose fields have changed
	Forgotten  []metadata.TopicIDPartition // no longer wanted in the session; none if Full
	// Standing says that the same request would follow an empty answer, unless Hurry is called.
	Standing bool
}

// A FetchPartition is a follower's position in one partition.
type FetchPartition struct {
	ID                 metadata.TopicIDPartition
	Topic              string // the topic's name
	CurrentLeaderEpoch int32  // that the follower knows
	FetchOffset        int64  // the follower's log end offset
	LastFetchedEpoch   int32  // leader epoch of the record before FetchOffset; -1 if the log is empty
	LogStartOffset     int64  // where the follower's log starts, as far as its disk remembers
	MaxBytes           int
}

// A FetchResponse is the leader's answer. It has only partitions with news.
type FetchResponse struct {
	Partitions []FetchedPartition
}

// A FetchedPartition is the leader's answer for one partition.
type FetchedPartition struct {
	ID             metadata.TopicIDPartition
	HighWatermark  int64       // -1 if Err is set
	LogStartOffset int64       // also set with ErrOffsetOutOfRange; -1 if not known
	Records        []slab.Span // whole batches in each; only the very last batch may be cut off
	// Diverging is set if the follower's log diverges from the leader's. It is the newest epoch up
	// to LastFetchedEpoch that the leader knows, and where that epoch ends in the leader's log.
	Diverging *partition.EpochEnd
	Err       error // one of metadata's sentinels
}

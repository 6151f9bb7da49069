package consumption

import "time"

// A View is what a cluster knows about one group at one moment.
type View struct {
	Began      time.Time   // when the cluster was ready
	Final      bool        // the test has ended, so no further record will be processed
	Partitions []Partition // those that the group consumes, by topic and number
	Problems   []error     // why a topic or partition is missing from Partitions
	// AllReport is true if every member that was given an assignment has a [Reporter].
	AllReport bool
}

// A Partition is one partition that a group consumes.
type Partition struct {
	Topic     string
	Partition int32
	Records   []Range // what a read_committed consumer can read, ascending: no markers, no aborted records
	Cleaned   int64   // below this offset, compaction may have removed records from the ranges
	Committed int64   // the group's offset; -1: none
	Moves     []Move  // oldest first
	Owner     Client  // the member to which the partition was assigned last; zero: none
}

// A Range is the offsets from From up to, but not including, To.
type Range struct{ From, To int64 }

// A Move is a change of a group's position in a partition.
type Move struct {
	Offset int64
	At     time.Time
	By     Client
	// Reset is true unless the move is a consumer's commit. The group need not process the records that it skips.
	Reset bool
}

// A Client is one life of a consumer.
type Client struct {
	Name    string
	Crash   string // how it ended, as in "was killed"; "" if it runs or has left its group
	Crashed time.Time
}

// Package sharecheck checks the guarantees of share groups. The leaders of share partitions report each [Step], and a
// [Checker] follows them with a model of its own, across leaders and restarts:
//
//	Q1  In one leadership a record is locked by at most one member.
//	Q2  The start offset passes only records that were accepted, rejected, delivered as often as allowed, or that are
//	    not there to deliver. So every record is delivered until it is final.
//	Q3  Once a leader has confirmed an accept, neither that leader nor a later one delivers the record again.
//	Q4  An acknowledgement takes effect only for records that the member has locked, before the lock expires.
//	Q5  No record above the high watermark is delivered, and the start offset goes back only when the offsets are reset.
//	Q6  A leader stores nothing once its successor has read the state.
//	Q7  A record's last delivery is not shared with another record, so one bad record cannot archive its neighbours.
//
// The rules do not hold after an unclean election in __share_group_state, which may lose state.
package sharecheck

import "time"

// An ID names a share partition between two resets of its offsets.
type ID struct {
	Group, Topic string
	TopicID      [16]byte
	Partition    int32
	StateEpoch   int32
}

// A Kind says what a Step reports.
type Kind uint8

// The kinds of steps. The first four concern the whole share partition, and the others the offsets First to Last.
const (
	Loaded       Kind = iota // the leader has read the state, whose start offset is First
	Writing                  // it begins to store everything so far
	Written                  // the share coordinator has stored that, with the start offset First
	Unloaded                 // the leader has dropped the state
	Inherited                // the loaded state has these records as final, or as dead letters
	Delivered                // Member locks them until Deadline
	Renewed                  // Member keeps them until Deadline
	Accepted                 // by Member
	Confirmed                // the leader responds that an accept has succeeded
	Rejected                 // by Member, or reported as a gap
	Released                 // by Member
	Unlocked                 // their lock expired, or Member's session ended
	Skipped                  // they are not in the log, or not meant for consumers
	DeadLettered             // their dead letters are written or given up
)

// A Step is one thing that the leader of a share partition has done.
type Step struct {
	ID
	LeaderEpoch int32
	Kind        Kind
	Time        time.Time

	First, Last   int64
	Member        string
	Deliveries    int16 // the delivery count of the records
	Limit         int16 // the group's limit for it
	Deadline      time.Time
	HighWatermark int64 // for Delivered
	Together      int64 // for Delivered: how many records the response has so far, these included
}

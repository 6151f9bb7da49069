package consumergroup

// A Reason says why a member was removed, or why a rebalance began. It is only informational.
type Reason byte

// The reasons. They are on disk, so new ones are only ever appended.
const (
	Joins    Reason = iota // a new member
	Changes                // a member changes its subscription, or the group leader sees other topics
	Returns                // a static member restarted
	Leaves                 // the member sent LeaveGroup
	Silent                 // the member's session timed out
	Late                   // the member did not rejoin within the rebalance timeout
	Unsynced               // the member never asked for its assignment
	NoRoom                 // group.max.size is reached
)

var reasons = [...]string{
	Joins: "joins", Changes: "changes its subscription or metadata", Returns: "rejoins after a restart", Leaves: "leaves", Silent: "exceeded its session timeout",
	Late: "did not rejoin in time", Unsynced: "did not ask for its assignment in time", NoRoom: "does not fit within group.max.size",
}

// String describes what the member did.
func (r Reason) String() string {
	if int(r) < len(reasons) {
		return reasons[r]
	}
	return "Unknown"
}

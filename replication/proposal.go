package replication

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// A Proposal is a leader's request to change the ISR: the content of an AlterPartition. The coordinator accepts it
// only if the partition is still at PartitionEpoch. The leader treats it as accepted only when the metadata log
// shows the change.
type Proposal struct {
	ID             metadata.TopicIDPartition
	LeaderEpoch    int32
	PartitionEpoch int32 // of the state that the proposal was made from: compare and set
	ISR            []ISRMember
	// Recovered is always true: a leader that was elected uncleanly has nothing
	// left to recover once it leads.
	Recovered bool
}

// An ISRMember is a broker in a proposed ISR, with the broker epoch that the leader has seen (KIP-903).
type ISRMember struct {
	Broker int32
	Epoch  int64 // -1: it has not fetched in this leader epoch, so the leader cannot tell
}

func (p Proposal) String() string {
	var b strings.Builder
	for i, m := range p.ISR {
		if i > 0 {
			b.WriteByte(' ')
		}
		fmt.Fprintf(&b, "%d", m.Broker)
	}
	return fmt.Sprintf("ISR [%s] at partition epoch %d", b.String(), p.PartitionEpoch)
}

// A pendingISR holds the ISR changes that a leader has proposed and whose outcome is not yet in the metadata log.
// Each proposed member may already be in the ISR.
type pendingISR struct {
	inFlight *Proposal // the metadata log has not shown its outcome yet
	resend   bool      // inFlight is to be sent once more
	inDoubt  []int32   // members whose proposal was rejected at this partition epoch; a duplicate may still be accepted
}

// matchesInFlight reports whether p has the same epochs as the proposal in flight.
func (s *pendingISR) matchesInFlight(p Proposal) bool {
	return s.inFlight != nil && p.LeaderEpoch == s.inFlight.LeaderEpoch && p.PartitionEpoch == s.inFlight.PartitionEpoch
}

// includes reports whether a broker was proposed as a member of the ISR.
func (s *pendingISR) includes(broker int32) bool {
	member := func(m ISRMember) bool { return m.Broker == broker }
	return s.inFlight != nil && slices.ContainsFunc(s.inFlight.ISR, member) || slices.Contains(s.inDoubt, broker)
}

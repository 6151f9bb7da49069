package consumergroup

import (
	"cmp"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A shareGroup runs the protocol of share groups (KIP-932). Its members share partitions and never revoke one, so a
// member's session is its only deadline. It has no classic members, and never changes its protocol.
type shareGroup struct{ serverGroup }

func (g *shareGroup) admit(at int, m Member, topics subscribedTopics, r MemberHeartbeat) {
	g.initialized = r.Initialized
	g.advance(at, m, topics, reported(r.Owned), r.Epoch, r.Sequence)
}

func (g *shareGroup) remove(why Reason, ids ...string) {
	g.dropMembers(why, ids)
	g.raiseEpochAfterRemoval(why, ids[0])
}

func (g *shareGroup) nextDeadline() time.Time { return g.firstSessionEnd() }

func (g *shareGroup) expireAt(due time.Time) {
	for i, s := range g.sessions {
		if s.deadline.Equal(due) {
			g.remove(ReasonSessionTimeout, g.Members[i].ID)
			return
		}
	}
}

// handleClassic rejects every request of the classic protocol, with the error that Kafka gives.
func (g *shareGroup) handleClassic(r Request) {
	switch r := r.(type) {
	case Join:
		g.respond(r.Token, cmp.Or(g.checkJoinLimits(r), g.wrongProtocolType(r)), JoinReply{MemberID: r.MemberID})
	case Sync:
		_, err := g.classicMember(r.MemberID, r.Instance, r.Generation)
		g.respond(r.Token, err, nil)
	case Heartbeat:
		_, err := g.classicMember(r.MemberID, r.Instance, r.Generation)
		g.respond(r.Token, err, nil)
	case Leave:
		results := make(LeaveReply, len(r.Members))
		for i, who := range r.Members {
			results[i] = LeaveResult{who, fmt.Errorf("it is a share group: %w", metadata.ErrUnknownMemberID)}
		}
		g.respond(r.Token, nil, results)
	}
}

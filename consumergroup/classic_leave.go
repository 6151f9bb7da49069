package consumergroup

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// leave ends any number of memberships. A single rebalance follows.
func (g *classicGroup) leave(r Leave) {
	results := make(LeaveReply, 0, len(r.Members))
	var gone []*member
	for _, who := range r.Members {
		m, err := g.findLeavingMember(who)
		if err == nil && slices.Contains(gone, m) {
			err = fmt.Errorf("%q left twice: %w", m.ID, metadata.ErrUnknownMemberID)
		}
		if err == nil && m != nil {
			gone = append(gone, m)
		}
		results = append(results, LeaveResult{who, err})
	}
	if len(gone) > 0 {
		g.remove(ReasonLeaveGroup, gone...)
		if g.state == Stable || g.state == CompletingRebalance {
			g.prepareRebalance(ReasonLeaveGroup, gone[0].ID)
		}
	}
	g.completeIfJoined()
	g.respond(r.Token, nil, results)
}

// findLeavingMember returns the member that is to leave. For a pending member it drops the id and returns nil
// without an error. An admin client names the instance and no member id.
func (g *classicGroup) findLeavingMember(who LeavingMember) (*member, error) {
	switch {
	case who.MemberID == "":
		who.MemberID = g.instance(who.Instance)
		if who.Instance == "" || who.MemberID == "" {
			return nil, fmt.Errorf("instance %q: %w", who.Instance, metadata.ErrUnknownMemberID)
		}
	case g.isPending(who.MemberID):
		g.dropPending(who.MemberID)
		return nil, nil
	}
	if err := checkMember(g, who.MemberID, who.Instance); err != nil {
		return nil, err
	}
	return g.byID[who.MemberID], nil
}

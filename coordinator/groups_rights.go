package coordinator

// This file keeps a regular expression from matching topics that its subscriber may not describe. As in Kafka, all members
// with the same expression get the same topics, by the rights of one of them. The group metadata has no principals, so a
// new runner learns them from the next heartbeats.

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/internal/kafka/heartbeat"
	"github.com/brokersim/brokersim/internal/security/acl"
)

// subscribers holds, for each regular expression of a group, the member whose rights apply.
type subscribers struct {
	byRegex map[string]subscriber
	changes int64
}

type subscriber struct {
	member string
	client acl.Client // without a principal for an operator, who has every right
}

// noteSubscriber records who has sent a heartbeat. Only the event loop may call it, while the group has a runner.
func (gm *groupManager) noteSubscriber(h heartbeat.Request, client acl.Client) {
	if gm.a.n.cfg.Authorizer == nil || h.Type != consumergroup.ConsumerGroup || h.Sequence == 0 || h.Epoch < 0 {
		return
	}
	m := gm.runners[h.Group]
	committed, _ := m.group.Facts()
	regexOf := func(id string) string {
		if member, ok := committed.Member(id); ok && member.ServerSide != nil {
			return member.ServerSide.Regex
		}
		return ""
	}
	regex, sender, s := regexOf(h.MemberID), subscriber{h.MemberID, client}, &m.subscribers
	if h.Regex != nil {
		regex = *h.Regex
	}
	current, known := s.byRegex[regex]
	if regex == "" || current == sender || known && current.member != sender.member && regexOf(current.member) == regex {
		return
	}
	if s.byRegex == nil {
		s.byRegex = map[string]subscriber{}
	}
	if committed != nil && len(s.byRegex) > 2*len(committed.Members)+spareSubscribers {
		maps.DeleteFunc(s.byRegex, func(regex string, old subscriber) bool { return regexOf(old.member) != regex })
	}
	s.byRegex[regex] = sender
	if !known || current.client != client {
		s.changes++
		gm.observe(m)
	}
}

// spareSubscribers is how many expressions of former and future members a group keeps at least.
const spareSubscribers = 64

// withRights adds the rights of a group's subscribers to what the group knows about the cluster.
func (gm *groupManager) withRights(m *groupRunner, c consumergroup.Cluster) consumergroup.Cluster {
	authorizer, im := gm.a.n.cfg.Authorizer, c.Image
	if authorizer == nil {
		return c
	}
	if m.subscribers.changes > 0 { // Other groups need not look at their topics when an ACL changes.
		c.RightsVersion = m.subscribers.changes + max(0, im.ACLOffset())
	}
	c.Describable = func(regex string) func(string) bool {
		s, known := m.subscribers.byRegex[regex]
		if !known {
			return nil
		}
		return func(topic string) bool {
			allowed, _ := authorizer.Allows(im, s.client, kmsg.ACLOperationDescribe, acl.Topic(topic))
			return allowed || s.client.Principal == ""
		}
	}
	return c
}

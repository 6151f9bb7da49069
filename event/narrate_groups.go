package event

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/observe/payload"
)

// serverSide reports whether an event is about a group whose assignment the coordinator computes.
func (e Event) serverSide() bool {
	kind := payload.Of[payload.Group](e.Data).Type
	return kind == "consumer" || kind == "share"
}

// generation names the generation of a group's event, which a server-side group calls its epoch.
func (e Event) generation() string {
	if e.serverSide() {
		return fmt.Sprintf("epoch %v", e.get("generation"))
	}
	return fmt.Sprintf("generation %v", e.get("generation"))
}

func groupRebalancing(e Event) string {
	s := fmt.Sprintf("%s rebalances, %s is over", e.group(), e.generation())
	if payload.Of[payload.Group](e.Data).Member != "" {
		s += fmt.Sprintf(": %v %v", e.member(), e.get("why"))
	} else if e.serverSide() {
		s += fmt.Sprintf(": %v", e.get("why"))
	}
	return s
}

func groupMemberReplaced(e Event) string {
	return fmt.Sprintf("%s: %v replaces %v as instance %v", e.group(), e.member(), e.get("old"), e.get("instance"))
}

func groupGeneration(e Event) string {
	if members, ok := number(e.get("members")); ok && members == 0 {
		return fmt.Sprintf("%s: generation %v has no members", e.group(), e.get("generation"))
	}
	return fmt.Sprintf("%s: generation %v has %s, protocol %v, %v leads the group",
		e.group(), e.get("generation"), e.members(), e.get("protocol"), e.linkOr("leader-link", "leader"))
}

func groupTarget(e Event) string {
	if members, ok := number(e.get("members")); ok && members == 0 {
		return fmt.Sprintf("%s: %s has no members", e.group(), e.generation())
	}
	return fmt.Sprintf("%s: %s has a target for %s, assignor %v", e.group(), e.generation(), e.members(), e.get("protocol"))
}

func groupMemberAssigned(e Event) string {
	partitions := e.get("partitions")
	if partitions == "" {
		partitions = "no partition"
	}
	return fmt.Sprintf("%s: %v has %v in %s", e.group(), e.member(), partitions, e.generation())
}

// byGroupType returns a rule that depends on the type of the event's group.
func byGroupType(classic, consumer, share string) func(Event) string {
	return func(e Event) string {
		switch payload.Of[payload.Group](e.Data).Type {
		case "consumer":
			return consumer
		case "share":
			return share
		}
		return classic
	}
}

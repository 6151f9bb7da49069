package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// A question is a multiple-choice question that the viewer asks in predict mode before it shows the next step.
type question struct {
	Text    string   `json:"text"`
	Hint    string   `json:"hint,omitempty"` // facts that decide the answer, and that the viewer may not draw
	Answers []string `json:"answers"`
	Right   int      `json:"right"` // the index of the correct answer
}

// questionFor returns the question to ask before an event, or nil if the event has no interesting one. before
// is the cluster's state before the event, and contains everything that the user needs to answer.
func questionFor(before state, e brokersim.Event) *question {
	if e.Kind == event.GroupMemberLeft || e.Kind == event.GroupMemberExpired {
		return takeoverQuestion(before, payload.Of[payload.Group](e.Data).ID)
	}
	name := partition(e.Topic, e.Part)
	if e.Part < 0 || before.at("parts", name) == nil {
		return nil
	}
	switch e.Kind {
	case event.LeaderElected, event.LeaderLost:
		return leaderQuestion(before, name, int64(payload.Of[payload.Election](e.Data).Leader))
	case event.LogTruncated:
		return &question{
			Text:    fmt.Sprintf("Broker %s has records of %s that the leader does not have. What happens to them?", numberOf(e.Node), name),
			Answers: []string{"The leader copies them", "They stay on this broker only", "They are truncated"}, Right: 2,
		}
	}
	return nil
}

// leaderQuestion asks which broker will lead a partition. next is the correct broker, or 0 if there will be no leader.
func leaderQuestion(before state, name string, next int64) *question {
	on, _ := before.at("parts", name, "on").([]any)
	if len(on) < 2 {
		return nil
	}
	q := &question{Text: fmt.Sprintf("Who will lead %s?", name)}
	if last := toInt64(before.at("parts", name, "leader")); last > 0 && before.at("brokers", key(last), "process") != string(brokersim.Running) {
		q.Text = fmt.Sprintf("Broker %d is gone. Who will lead %s?", last, name)
	}
	q.Hint = "Its replicas in order of preference: " + strings.Trim(strings.ReplaceAll(fmt.Sprint(on), " ", ", "), "[]") + "."
	var brokers []int64
	for _, id := range on {
		brokers = append(brokers, id.(int64))
	}
	slices.Sort(brokers)
	q.Right = len(brokers)
	for i, id := range brokers {
		q.Answers = append(q.Answers, fmt.Sprintf("Broker %d", id))
		if id == next {
			q.Right = i
		}
	}
	q.Answers = append(q.Answers, "Nobody")
	return q
}

// takeoverQuestion asks what happens to the partitions of a member that is gone, if the group has other members.
// In a share group, no partition belongs to one member.
func takeoverQuestion(before state, group string) *question {
	if toInt64(before.at("groups", group, "members")) < 2 || before.at("groups", group, "kind") == "share" {
		return nil
	}
	return &question{
		Text:    fmt.Sprintf("A member of group %s is gone. Who reads its partitions?", group),
		Answers: []string{"Nobody, until it returns", "The other members, from its committed offsets", "The other members, from the beginning"}, Right: 1,
	}
}

// acknowledgementQuestion asks how many replicas a write with acks=all waits for. The answers are numbers, because
// "the leader", "the ISR" and "all replicas" can be the same brokers.
func acknowledgementQuestion(before state, name string) *question {
	inSync, _ := before.at("parts", name, "isr").([]any)
	on, _ := before.at("parts", name, "on").([]any)
	if len(inSync) == 0 || len(on) < max(2, len(inSync)) {
		return nil
	}
	q := &question{
		Text:  fmt.Sprintf("With acks=all, how many replicas of %s must have the record before the ack?", name),
		Hint:  fmt.Sprintf("The ISR has size %d, and the minimum is %d.", len(inSync), toInt64(before.at("parts", name, "need"))),
		Right: len(inSync) - 1,
	}
	for n := range int64(len(on)) {
		q.Answers = append(q.Answers, plural(n+1, "replica"))
	}
	return q
}

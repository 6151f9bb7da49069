package page

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// A question is a multiple-choice question that the viewer asks in predict mode before it shows the next step.
type question struct {
	Text    string   `json:"text"`
	Hint    string   `json:"hint,omitempty"` // a setting that the viewer does not draw; never the answer
	Answers []string `json:"answers"`
	Right   int      `json:"right"` // the index of the correct answer
}

// choice returns a question in which the place of the correct answer varies with the text.
func choice(text, right string, wrong ...string) *question {
	answers := slices.Insert(wrong, len(text)%(len(wrong)+1), right)
	return &question{Text: text, Answers: answers, Right: slices.Index(answers, right)}
}

// maxQuestions is how many questions a run remembers having asked.
const maxQuestions = 1000

// firstTime returns q, or nil if the run has already asked it with the same answer.
func (g *guide) firstTime(q *question) *question {
	if q == nil || g.asked[q.Text+q.Answers[q.Right]] {
		return nil
	}
	if len(g.asked) >= maxQuestions {
		clear(g.asked)
	}
	g.asked[q.Text+q.Answers[q.Right]] = true
	return q
}

// questionFor returns the question to ask before the step of an event, or nil if the event has no interesting one. The
// state already has the event's patch.
func (r *run) questionFor(e brokersim.Event) *question {
	group, name := payload.Of[payload.Group](e.Data).ID, partition(e.Topic, e.Part)
	if placementEvents[e.Kind] {
		if r.guide.decision == r.image && r.image != nil {
			return nil // an earlier step has shown the whole decision, and so the answer
		}
		r.guide.decision = r.image
	}
	switch {
	case e.Kind == event.GroupMemberLeft || e.Kind == event.GroupMemberExpired:
		return takeoverQuestion(r.now, group)
	case e.Kind == event.GroupMemberReplaced && r.now.at("groups", group, "state") == "Stable":
		return choice(memberOf(e)+" restarts with the same instance id. What does the group do?", "It gives the partitions back",
			"It rebalances once", "It rejects the new process")
	case e.Kind == event.GroupMemberRevoking || e.Kind == event.GroupStable && r.awaitingSecondRound(group) != nil:
		return r.stopQuestion(group, false) // this step already shows that the other partitions keep their owners
	case e.Kind == event.SessionExpired:
		return choice(fmt.Sprintf("Broker %d sends no heartbeats. What does the coordinator do?", payload.Of[payload.Registration](e.Data).Broker),
			"It waits for a timeout", "It acts at once", "It waits forever")
	case e.Part < 0 || r.now.at("parts", name) == nil:
		return nil
	}
	switch e.Kind {
	case event.LeaderElected, event.LeaderLost:
		return r.leaderQuestion(name, e)
	case event.LogTruncated:
		return choice(fmt.Sprintf("Broker %s has records of %s that the leader does not have. What happens to them?", numberOf(e.Node), name),
			"They are truncated", "The leader copies them", "They stay on this broker only")
	case event.ISRShrunk:
		if left := payload.Of[payload.ISRChange](e.Data).Left; len(left) == 1 && r.now.isUp("brokers", key(left[0])) {
			return choice(fmt.Sprintf("Broker %d does not keep up with the leader of %s. What happens?", left[0], name),
				"It is removed from the ISR", "Writes wait for it forever", "A new leader is elected")
		}
	case event.ShareReleased:
		return choice("A member has not acknowledged a record that it has locked. What happens to the record?",
			"Any member may get it", "It counts as done", "It waits for that member")
	case event.ShareArchived:
		if strings.Contains(fmt.Sprint(e.Data["why"]), "the last") {
			return choice("The last delivery of a record has failed. What does the group do?", "It goes on without it", "It stops at this record", "It starts the count again")
		}
	}
	return nil
}

// leaderQuestion asks which broker will lead a partition. The in-sync replicas share one answer, because only their
// order decides among them. It does not ask about a leader that is replaced on request.
func (r *run) leaderQuestion(name string, e brokersim.Event) *question {
	part, election := child(r.now["parts"], name), payload.Of[payload.Election](e.Data)
	on, _ := part["on"].([]any)
	inSync, _ := part["isr"].([]any)
	from, _ := e.Data["from"].(int32)
	if len(on) < 2 || from > 0 && r.now.at("brokers", key(from), "as") == string(brokersim.Unfenced) {
		return nil
	}
	right, wrong := "Nobody", []string{}
	var eligible []string
	for _, id := range slices.Sorted(maps.Keys(child(tree(r.now), "brokers"))) {
		is := func(replica any) bool { return key(replica.(int64)) == id }
		if e.Kind == event.LeaderElected && slices.ContainsFunc(inSync, is) {
			eligible = append(eligible, id)
		} else if slices.ContainsFunc(on, is) || len(wrong) < 2 {
			wrong = append(wrong, "Broker "+id)
		}
	}
	if eligible != nil {
		right, wrong = "Broker "+strings.Join(eligible, " or "), append(wrong, right)
	}
	answers := slices.Sorted(slices.Values(append(wrong, right)))
	q := &question{Text: fmt.Sprintf("Who will lead %s?", name), Answers: answers, Right: slices.Index(answers, right)}
	if from > 0 && !r.now.isUp("brokers", key(from)) {
		q.Text = fmt.Sprintf("Broker %d is gone. %s", from, q.Text)
	}
	if strings.HasPrefix(election.Why, "unclean: first live") {
		q.Hint = "unclean.leader.election.enable=true"
	}
	return q
}

// takeoverQuestion asks what happens to the partitions of a member that is gone, if the group has other members.
// In a share group, no partition belongs to one member.
func takeoverQuestion(after state, group string) *question {
	if toInt64(after.at("groups", group, "members")) < 1 || after.at("groups", group, "kind") == "share" {
		return nil
	}
	return choice(fmt.Sprintf("A member of group %s is gone. Who reads its partitions?", group),
		"The other members, from its committed offsets", "Nobody, until it returns", "The other members, from the beginning")
}

// stopQuestion asks which partitions stand still in a rebalance. With one owner or one partition, the answers can be the same.
func (r *run) stopQuestion(group string, all bool) *question {
	if len(r.ownershipOf(group).last) < 2 {
		return nil
	}
	protocol, right, wrong := "eagerly", "All of them", "Only those that move"
	if !all {
		protocol, right, wrong = "incrementally", wrong, right
	}
	return choice(fmt.Sprintf("Group %s rebalances %s. Which partitions stand still?", group, protocol), right, wrong, "None")
}

func isolatedWriteQuestion(broker int32) *question {
	return choice(fmt.Sprintf("Broker %d is isolated, and has appended the record. What does the producer get?", broker),
		"An error, after a while", "An ack", "The address of a new leader")
}

// acknowledgementQuestion asks how many replicas a write with acks=all waits for. The answers are numbers, because
// "the leader", "the ISR" and "all replicas" can be the same brokers. The stage has the ISR.
func acknowledgementQuestion(before state, name string) *question {
	inSync, _ := before.at("parts", name, "isr").([]any)
	on, _ := before.at("parts", name, "on").([]any)
	if len(inSync) == 0 || len(on) < max(2, len(inSync)) {
		return nil
	}
	q := &question{Text: fmt.Sprintf("With acks=all, how many replicas of %s must have the record before the ack?", name), Right: len(inSync) - 1}
	for n := range int64(len(on)) {
		q.Answers = append(q.Answers, wording.Plural(n+1, "replica"))
	}
	return q
}

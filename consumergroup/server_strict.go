package consumergroup

// This file holds the rules by which a server-side group is as late as Kafka's, if GroupConfig.Strict is set:
//
//   - The group notices changed topics at the next heartbeat, and not at once.
//   - A regular expression is matched after a heartbeat, so a later heartbeat brings its partitions. The group matches its
//     expressions at most once in patternRefreshInterval. An expression without matches is not in the group metadata.
//   - A share group assigns a partition only once the share coordinator has state for it.

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// patternRefreshInterval is the shortest time between two matches of a group's regular expressions, as in Kafka.
const patternRefreshInterval = 10 * time.Second

// A patternRefresh is the last time that a group has matched its regular expressions.
type patternRefresh struct {
	at      time.Time
	regexes map[string]bool
}

func (s *serverGroup) strict() bool { return s.cluster.Config.Strict }

// resolveWithoutMatching looks up the subscriptions of members, with the matches that the group already has.
func (s *serverGroup) resolveWithoutMatching(members []Member) subscribedTopics {
	return s.cluster.resolveWith(members, func(regex string) []string {
		topics, _ := s.topics.matching(regex)
		return topics
	}).withoutEmptyMatches()
}

func (s subscribedTopics) withoutEmptyMatches() subscribedTopics {
	s.matches = slices.DeleteFunc(s.matches, func(m regexMatches) bool { return len(m.topics) == 0 })
	return s
}

// refreshPatterns matches the members' regular expressions if that is due, and raises the group epoch if their topics
// have changed.
func (s *serverGroup) refreshPatterns() {
	var anyMatched, anyNew bool
	for i := range s.Members {
		if regex := s.Members[i].ServerSide.Regex; s.refreshed.regexes[regex] {
			anyMatched = true
		} else if regex != "" {
			anyNew = true
		}
	}
	if !anyMatched {
		s.refreshed = patternRefresh{}
	}
	outdated := anyNew || anyMatched && s.topicsVersion != s.cluster.TopicsVersion
	if !outdated || anyMatched && s.now.Sub(s.refreshed.at) <= patternRefreshInterval {
		return
	}
	topics := s.resolveAllowed(s.Members, subscribedTopics{})
	s.refreshed, s.topicsVersion = patternRefresh{s.now, map[string]bool{}}, s.cluster.TopicsVersion
	for _, m := range topics.matches {
		s.refreshed.regexes[m.regex] = true
	}
	if topics = topics.withoutEmptyMatches(); !topics.equal(s.topics) && checkServerSize(s.Type, s.Members, topics) == nil {
		s.raiseEpoch(ReasonTopicsChanged, "", topics)
	}
}

// forgetUnusedPatterns makes an expression count as new when a member subscribes to it again, because the group has
// dropped its matches.
func (s *serverGroup) forgetUnusedPatterns() {
	if len(s.refreshed.regexes) == 0 {
		return
	}
	used := map[string]bool{}
	for i := range s.Members {
		if regex := s.Members[i].ServerSide.Regex; s.refreshed.regexes[regex] {
			used[regex] = true
		}
	}
	s.refreshed.regexes = used
}

// subscribesToNothingYet reports whether a member that is new or has changed its subscription needs no new target,
// because it has no partitions and can get none before its expression is matched.
func (s *serverGroup) subscribesToNothingYet(old, m *Member) bool {
	_, matched := s.topics.matching(m.ServerSide.Regex)
	return s.strict() && s.AssignmentEpoch > 0 && !matched && !m.isClassic() && len(m.ServerSide.Topics)+len(old.ServerSide.Target) == 0
}

// lagsBehind reports whether a topic that the group has or that a member names differs in im.
func (md *Metadata) lagsBehind(im *metadata.Image) bool {
	for _, known := range md.topics.existing {
		if t := im.TopicByName(known.name); t == nil || t.ID != known.id || len(t.Partitions) != int(known.partitions) {
			return true
		}
	}
	for name := range namedTopics(md.Members) {
		if _, known := md.topics.find(name); !known && im.TopicByName(name) != nil {
			return true
		}
	}
	return false
}

// AwaitsHeartbeat reports whether a strict group has work that only a heartbeat can start, so that no heartbeat
// [OnlyRenews] a session: a subscribed topic differs in im, or a share group has not assigned all partitions.
func AwaitsHeartbeat(md *Metadata, im *metadata.Image) bool {
	if !md.serverSide() {
		return false
	}
	if md.Type == ShareGroup {
		targeted := md.TargetedPartitions()
		if slices.ContainsFunc(md.topics.existing, func(t topic) bool { return targeted[t.id] < t.partitions }) {
			return true
		}
	}
	return md.lagsBehind(im)
}

// TargetedPartitions returns, by topic, the number after the highest partition in the target of a server-side group. md
// may be nil.
func (md *Metadata) TargetedPartitions() map[metadata.UUID]int32 {
	counts := map[metadata.UUID]int32{}
	if md.serverSide() {
		for i := range md.Members {
			for _, p := range md.Members[i].ServerSide.Target {
				counts[p.Topic] = max(counts[p.Topic], p.Partition+1)
			}
		}
	}
	return counts
}

// assignable returns how many partitions of each existing topic may be assigned, and whether the target lacks some of
// those only because they had no state when it was computed.
func (s *serverGroup) assignable() (counts []int32, newlyInitialized bool) {
	counts = make([]int32, len(s.topics.existing))
	for i, t := range s.topics.existing {
		counts[i] = t.partitions
	}
	if !s.strict() || s.Type != ShareGroup {
		return counts, false
	}
	targeted := s.TargetedPartitions()
	for i, t := range s.topics.existing {
		counts[i] = min(t.partitions, max(targeted[t.id], s.initialized[t.id]))
		newlyInitialized = newlyInitialized || counts[i] > targeted[t.id]
	}
	return counts, newlyInitialized
}

// awaitsInitialized reports whether the group needs a new epoch for partitions that have got their state.
func (s *serverGroup) awaitsInitialized() bool {
	if len(s.initialized) == 0 || s.Generation > s.AssignmentEpoch {
		return false
	}
	_, newlyInitialized := s.assignable()
	return newlyInitialized
}

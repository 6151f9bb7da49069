package consumergroup

import "slices"

// resolveAllowed is resolveTopics without the matches that the subscribers may not describe. While their rights are
// unknown, as after a failover of the coordinator, an expression gains no topic and loses only those that were deleted.
func (s *serverGroup) resolveAllowed(members []Member, known subscribedTopics) subscribedTopics {
	all := s.cluster.resolveTopics(members, known)
	if s.cluster.Describable == nil || len(all.matches) == 0 {
		return all
	}
	for i, m := range all.matches {
		if _, filtered := known.matching(m.regex); filtered {
			continue
		}
		allowed := s.cluster.Describable(m.regex)
		if allowed == nil {
			allowed = s.matchedBefore(m.regex)
		}
		all.matches[i].topics = nil
		for _, topic := range m.topics {
			if allowed(topic) {
				all.matches[i].topics = append(all.matches[i].topics, topic)
			}
		}
	}
	return s.cluster.resolveTopics(members, all)
}

// matchedBefore returns the test for the topics that a regular expression has in the current group epoch.
func (s *serverGroup) matchedBefore(regex string) func(topic string) bool {
	before, _ := s.topics.matching(regex)
	return func(topic string) bool {
		_, found := slices.BinarySearch(before, topic)
		return found
	}
}

package consumergroup

import "slices"

// resolveAllowed is resolveTopics without the matches that the subscribers may not describe. While their rights are
// unknown, as after a failover of the coordinator, an expression gains no topic and loses only those that were deleted.
func (g *Group) resolveAllowed(members []Member, known subscribedTopics) subscribedTopics {
	all := g.cluster.resolveTopics(members, known)
	if g.cluster.Describable == nil || len(all.matches) == 0 {
		return all
	}
	for i, m := range all.matches {
		if _, filtered := known.matching(m.regex); filtered {
			continue
		}
		allowed := g.cluster.Describable(m.regex)
		if allowed == nil {
			allowed = g.matchedBefore(m.regex)
		}
		all.matches[i].topics = nil
		for _, topic := range m.topics {
			if allowed(topic) {
				all.matches[i].topics = append(all.matches[i].topics, topic)
			}
		}
	}
	return g.cluster.resolveTopics(members, all)
}

// matchedBefore returns the test for the topics that a regular expression has in the current group epoch.
func (g *Group) matchedBefore(regex string) func(topic string) bool {
	var before []string
	if g.server != nil {
		before, _ = g.server.topics.matching(regex)
	}
	return func(topic string) bool {
		_, found := slices.BinarySearch(before, topic)
		return found
	}
}

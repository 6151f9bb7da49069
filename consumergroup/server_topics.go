package consumergroup

import (
	"cmp"
	"maps"
	"regexp"
	"slices"

	"github.com/brokersim/brokersim/internal/kafka/patterns"
	"github.com/brokersim/brokersim/metadata"
)

// subscribedTopics holds the topics that the members of a server-side group subscribe to, as of the group epoch.
type subscribedTopics struct {
	existing []topic        // sorted by name
	matches  []regexMatches // sorted by regex
}

type topic struct {
	name       string
	id         metadata.UUID
	partitions int32
}

// regexMatches holds the sorted names of the topics that a member's regular expression matches.
type regexMatches struct {
	regex  string
	topics []string
}

func (s subscribedTopics) equal(other subscribedTopics) bool {
	return slices.Equal(s.existing, other.existing) && slices.EqualFunc(s.matches, other.matches, func(a, b regexMatches) bool {
		return a.regex == b.regex && slices.Equal(a.topics, b.topics)
	})
}

// find returns the index of a topic in existing.
func (s subscribedTopics) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.existing, name, func(t topic, name string) int { return cmp.Compare(t.name, name) })
}

func (s subscribedTopics) matching(regex string) (topics []string, known bool) {
	i, ok := slices.BinarySearchFunc(s.matches, regex, func(m regexMatches, regex string) int { return cmp.Compare(m.regex, regex) })
	if !ok {
		return nil, false
	}
	return s.matches[i].topics, true
}

// of returns the sorted names that a member subscribes to, directly or by its regular expression.
func (s subscribedTopics) of(m *ServerSideMember) []string {
	matching, _ := s.matching(m.Regex)
	if len(matching) == 0 {
		return m.Topics
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.Topics, matching))))
}

// includes reports whether a member subscribes to a partition's topic. It is false if the topic was deleted, even if
// another one has its name now.
func (s subscribedTopics) includes(m *ServerSideMember, p Partition) bool {
	i, exists := s.find(p.Name)
	if !exists || s.existing[i].id != p.Topic {
		return false
	}
	if _, named := slices.BinarySearch(m.Topics, p.Name); named {
		return true
	}
	matching, _ := s.matching(m.Regex)
	_, matches := slices.BinarySearch(matching, p.Name)
	return matches
}

// resolveTopics looks up the subscriptions of members in the cluster. It reuses the matches in known, which must come
// from an image with the same topics.
func (c *Cluster) resolveTopics(members []Member, known subscribedTopics) subscribedTopics {
	return c.resolveWith(members, func(regex string) []string {
		if topics, ok := known.matching(regex); ok {
			return topics
		}
		return c.topics().Matching(regex)
	})
}

// namedTopics returns the topics that members subscribe to by name.
func namedTopics(members []Member) map[string]bool {
	names := map[string]bool{}
	var previous []string
	for i := range members {
		m := members[i].ServerSide
		if !slices.Equal(m.Topics, previous) { // Most members subscribe alike.
			for _, name := range m.Topics {
				names[name] = true
			}
		}
		previous = m.Topics
	}
	return names
}

// resolveWith looks up the subscriptions of members. matching returns the topics of a regular expression.
func (c *Cluster) resolveWith(members []Member, matching func(regex string) []string) (s subscribedTopics) {
	names, regexes := namedTopics(members), map[string]bool{}
	for i := range members {
		if regex := members[i].ServerSide.Regex; regex != "" {
			regexes[regex] = true
		}
	}
	for _, regex := range slices.Sorted(maps.Keys(regexes)) {
		topics := matching(regex)
		s.matches = append(s.matches, regexMatches{regex, topics})
		for _, name := range topics {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if t := c.Image.TopicByName(name); t != nil {
			s.existing = append(s.existing, topic{name, t.ID, int32(len(t.Partitions))})
		}
	}
	return s
}

// affects reports whether a topic that was created, deleted or extended after a position concerns a group, whose
// subscriptions were resolved at that position.
func (c *Cluster) affects(md *Metadata, since patterns.Position) bool {
	changed, known := c.topics().ChangedSince(since)
	if !known {
		return true
	}
	anyChanged := func(sorted []string) bool {
		return slices.ContainsFunc(changed, func(name string) bool {
			_, found := slices.BinarySearch(sorted, name)
			return found
		})
	}
	for _, m := range md.topics.matches {
		if anyChanged(m.topics) || anyChanged(c.topics().Matching(m.regex)) {
			return true
		}
	}
	return slices.ContainsFunc(md.Members, func(m Member) bool { return anyChanged(m.ServerSide.Topics) })
}

// CompileSubscription compiles the regular expression of a subscription, which must match the whole name of a topic.
// The error is ErrInvalidRegularExpression.
func CompileSubscription(regex string) (*regexp.Regexp, error) {
	return patterns.CompileSubscription(regex)
}

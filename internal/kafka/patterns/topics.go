package patterns

import (
	"regexp"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// Topics follows the topics of a cluster for all of its groups. It finds the names that have changed, and remembers
// what each expression matches. The zero value has no topics. It is not safe for concurrent use.
type Topics struct {
	version int64
	follows bool              // version is valid
	all     []*metadata.Topic // sorted by name
	spare   []*metadata.Topic // the memory for the next value of all

	changes []string // the names of the topics that were created, deleted or extended, oldest first
	dropped Position // how many changes came before those

	patterns map[string]*pattern
	bytes    int // the sum over patterns
	matched  int // how often a name was matched against an expression, for tests
}

// A Position counts the changes that a Topics has seen.
type Position int64

// A pattern is an expression with its matches.
type pattern struct {
	re    *regexp.Regexp // nil if the expression is invalid
	names []string       // sorted; replaced and never modified, because groups keep it
	at    Position       // as of which the names are valid
}

const (
	// minChanges is how many changes are kept at least. Beyond it, as many are kept as there are topics, because a
	// caller that has missed more does less work if it checks every topic.
	minChanges = 1024
	// maxCacheBytes limits the estimated memory of the patterns. At the limit all of them are forgotten.
	maxCacheBytes = 64 << 20

	bytesPerPattern, bytesPerTerm, bytesPerName = 2048, 64, 16
)

// Follow makes the topics of an image the current ones. Two images with the same version must have the same topics,
// with the same ids and partition counts.
func (t *Topics) Follow(im *metadata.Image, version int64) {
	if t.follows && t.version == version {
		return
	}
	if keep := max(minChanges, len(t.all)); len(t.changes) > 2*keep {
		drop := len(t.changes) - keep
		t.changes, t.dropped = slices.Clone(t.changes[drop:]), t.dropped+Position(drop)
	}
	old, now := t.all, t.spare[:0]
	for topic := range im.Topics() {
		now = append(now, topic)
		for len(old) > 0 && old[0] != topic && old[0].Name < topic.Name {
			t.changes, old = append(t.changes, old[0].Name), old[1:]
		}
		existed := len(old) > 0 && (old[0] == topic || old[0].Name == topic.Name)
		if !existed || old[0] != topic && (old[0].ID != topic.ID || len(old[0].Partitions) != len(topic.Partitions)) {
			t.changes = append(t.changes, topic.Name)
		}
		if existed {
			old = old[1:]
		}
	}
	for _, topic := range old {
		t.changes = append(t.changes, topic.Name)
	}
	clear(t.all)
	t.all, t.spare, t.version, t.follows = now, t.all, version, true
}

// Position returns the current position.
func (t *Topics) Position() Position { return t.dropped + Position(len(t.changes)) }

// ChangedSince returns the names of the topics that were created, deleted or extended after an earlier position. The
// caller must not modify them. ok is false if they are no longer known.
func (t *Topics) ChangedSince(p Position) (names []string, ok bool) {
	if p < t.dropped || p > t.Position() {
		return nil, false
	}
	return t.changes[p-t.dropped:], true
}

// Matching returns the sorted names of the topics that an expression matches; none if [CompileSubscription] rejects it. The caller
// must not modify them.
func (t *Topics) Matching(regex string) []string {
	if t.patterns == nil || t.bytes > maxCacheBytes {
		t.patterns, t.bytes = map[string]*pattern{}, 0
	}
	p := t.patterns[regex]
	if p == nil {
		re, terms, _ := compile(regex)
		p = &pattern{re: re, at: -1}
		t.patterns[regex], t.bytes = p, t.bytes+bytesPerPattern+2*len(regex)+terms*bytesPerTerm
	}
	if p.re == nil || p.at == t.Position() {
		return p.names
	}
	before := len(p.names)
	if changed, ok := t.ChangedSince(p.at); ok {
		p.names = t.update(p, changed)
	} else {
		p.names = t.matchAll(p)
	}
	p.at, t.bytes = t.Position(), t.bytes+(len(p.names)-before)*bytesPerName
	return p.names
}

func (t *Topics) matchAll(p *pattern) (names []string) {
	for _, topic := range t.all {
		if t.matches(p, topic.Name) {
			names = append(names, topic.Name)
		}
	}
	return names
}

// update returns the names that a pattern matches after some topics have changed.
func (t *Topics) update(p *pattern, changed []string) []string {
	var added, removed []string
	for _, name := range changed {
		_, had := slices.BinarySearch(p.names, name)
		_, exists := slices.BinarySearchFunc(t.all, name, func(topic *metadata.Topic, name string) int { return strings.Compare(topic.Name, name) })
		if had && !exists {
			removed = append(removed, name)
		} else if !had && exists && t.matches(p, name) {
			added = append(added, name)
		}
	}
	if added == nil && removed == nil {
		return p.names
	}
	slices.Sort(removed)
	names := slices.DeleteFunc(slices.Concat(p.names, added), func(name string) bool {
		_, gone := slices.BinarySearch(removed, name)
		return gone
	})
	if len(names) == 0 {
		return nil // as after decoding
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (t *Topics) matches(p *pattern, name string) bool {
	t.matched++
	return p.re.MatchString(name)
}

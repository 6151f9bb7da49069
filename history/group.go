package history

import (
	"fmt"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// A Group is the history of one consumer group. The zero value is the history of a group without members that
// starts at offset 0 of every partition. The methods of a Group and of its members are safe for concurrent use.
type Group struct {
	binding //nolint:unused // package consumption reaches it through its promoted method

	mu            sync.Mutex
	clock         int // logical clock that counts the reports
	members       []*Member
	expired       map[string]time.Time              // when sessions ended, by member id
	offsetChanges map[topicPartition][]offsetChange // in the order in which they were reported
	read          map[topicPartition]map[int64]bool
	processing    processing
}

// binding lets a Group embed a consumption.Binding without an exported field.
type binding = consumption.Binding //nolint:unused // see Group

type topicPartition struct {
	topic     string
	partition int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.partition) }

// An offsetChange is a change of a group's offset in a partition, by a member's commit or by a reset.
type offsetChange struct {
	began, reported int // on the history's clock; began is 0 if not known
	at              time.Time
	by              *Member // nil for a reset
	offset          int64
}

// A Member is one client of a group, over all generations in which it takes part.
type Member struct {
	group *Group
	name  string
	left  time.Time    // zero if it has not left
	owns  []*ownership // including ownerships that have ended
}

// An ownership is the period in which a member believes that it owns a partition, from the assignment until the
// member is notified of the revocation or exits.
type ownership struct {
	member     *Member
	id         string // member id that the group coordinator assigned
	generation int32
	partition  topicPartition

	began, ended time.Time // ended is zero while the ownership lasts
	from, to     int       // the same on the history's clock; to is 0 while the ownership lasts
	first        int64     // offset of the first record delivered in this period, or -1
	redelivered  bool      // whether that record had been delivered before
}

// Join begins the history of a client. The name is used in messages.
func (g *Group) Join(name string) *Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	m := &Member{group: g, name: name}
	g.members = append(g.members, m)
	return m
}

// Assigned reports that the client was given partitions, by topic, as this member of this
// generation. Partitions that the client already owns stay its own.
func (m *Member) Assigned(id string, generation int32, partitions map[string][]int32) {
	m.group.mu.Lock()
	defer m.group.mu.Unlock()
	now, reported := time.Now(), m.group.tick()
	for topic, numbers := range partitions {
		for _, n := range numbers {
			at := topicPartition{topic, n}
			if m.currentOwnership(at) == nil {
				m.owns = append(m.owns, &ownership{member: m, id: id, generation: generation, partition: at, began: now, from: reported, first: -1})
			}
		}
	}
}

// Revoked reports that the client was told that it no longer owns partitions, because it must give
// them up or has lost them. Call it before the client confirms that it has given them up.
func (m *Member) Revoked(partitions map[string][]int32) {
	m.group.mu.Lock()
	defer m.group.mu.Unlock()
	now, reported := time.Now(), m.group.tick()
	for topic, numbers := range partitions {
		for _, n := range numbers {
			if b := m.currentOwnership(topicPartition{topic, n}); b != nil {
				b.ended, b.to = now, reported
			}
		}
	}
}

// Delivered reports that the client received a record.
func (m *Member) Delivered(topic string, partition int32, offset int64) {
	g := m.group
	g.mu.Lock()
	defer g.mu.Unlock()
	at := topicPartition{topic, partition}
	if b := m.currentOwnership(at); b != nil && b.first < 0 {
		b.first, b.redelivered = offset, g.read[at][offset]
	}
	if g.read == nil {
		g.read = map[topicPartition]map[int64]bool{}
	}
	if g.read[at] == nil {
		g.read[at] = map[int64]bool{}
	}
	g.read[at][offset] = true
}

// A Began is the logical time at which a commit began. The zero value means unknown; such a commit is checked less
// strictly.
type Began int

// Committing reports that the client is about to commit. Pass its result to Committed.
func (m *Member) Committing() Began {
	m.group.mu.Lock()
	defer m.group.mu.Unlock()
	return Began(m.group.tick())
}

// Committed reports that a commit of the client was acknowledged; offset is that of the next record to read. Do not
// report a commit that got no response, because it may or may not have taken effect.
func (m *Member) Committed(began Began, topic string, partition int32, offset int64) {
	m.group.mu.Lock()
	defer m.group.mu.Unlock()
	m.group.recordOffsetChange(topicPartition{topic, partition}, offsetChange{began: int(began), by: m, offset: offset})
}

// Left reports that the client has exited, cleanly or not. It no longer owns any partition.
func (m *Member) Left() {
	m.group.mu.Lock()
	defer m.group.mu.Unlock()
	now, reported := time.Now(), m.group.tick()
	m.left = now
	for _, b := range m.owns {
		if b.to == 0 {
			b.ended, b.to = now, reported
		}
	}
}

// Expired reports when the session of a member, given by its member id, ended. From then on the
// group goes on without the member, whatever the member itself believes. If it is called more than
// once for a member, the first call counts.
func (g *Group) Expired(id string, at time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.expired == nil {
		g.expired = map[string]time.Time{}
	}
	if _, ok := g.expired[id]; !ok {
		g.expired[id] = at
	}
}

// Reset reports that the group's offset in a partition was set, by an administrator or by a member that seeks.
// Records that are skipped need not be delivered. If a group does not start at offset 0, call Reset with its start
// offset before any member joins.
func (g *Group) Reset(topic string, partition int32, offset int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.recordOffsetChange(topicPartition{topic, partition}, offsetChange{offset: offset})
}

func (g *Group) recordOffsetChange(at topicPartition, m offsetChange) {
	if g.offsetChanges == nil {
		g.offsetChanges = map[topicPartition][]offsetChange{}
	}
	m.reported, m.at = g.tick(), time.Now()
	g.offsetChanges[at] = append(g.offsetChanges[at], m)
}

func (g *Group) tick() int {
	g.clock++
	return g.clock
}

// currentOwnership returns the member's ownership of a partition, or nil if it does not own the partition now.
func (m *Member) currentOwnership(at topicPartition) *ownership {
	for _, b := range m.owns {
		if b.partition == at && b.to == 0 {
			return b
		}
	}
	return nil
}

package brokertest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// This file follows the members of KIP-848 groups by their heartbeats. It checks the protocol from what members and
// brokers send each other, without the group metadata.

// A heartbeatMember is what the heartbeats of one member id have shown.
type heartbeatMember struct {
	// mayOwn holds the partitions that it has listed in its newest list of owned ones, or was given since, with the
	// epoch of the response that gave them first.
	mayOwn map[consumption.Assigned]int32
}

// An unconfirmedMove is a partition that was assigned although its previous owner had not given it up. That is right
// only if the previous owner was removed.
type unconfirmedMove struct {
	from      *consumer
	violation error
}

// Heartbeat implements consumption.Observer.
func (t *consumerTracker) Heartbeat(by consumption.Sender, epoch int32, owned []consumption.Assigned) func(string, int32, []consumption.Assigned) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.group(by.Group)
	if m := g.heartbeats[by.Member]; m != nil && epoch <= 0 {
		delete(g.heartbeats, by.Member) // It joins again or leaves, and has given up everything.
	} else if m != nil && owned != nil {
		listed := map[consumption.Assigned]bool{}
		for _, p := range owned {
			listed[p] = true
		}
		maps.DeleteFunc(m.mayOwn, func(p consumption.Assigned, _ int32) bool { return !listed[p] })
	}
	return func(member string, epoch int32, assigned []consumption.Assigned) {
		t.mu.Lock()
		defer t.mu.Unlock()
		by.Member = member
		t.checkResponse(g, by, epoch, assigned)
		partitions := map[string][]int32{}
		for _, p := range assigned {
			if p.Topic != "" {
				partitions[p.Topic] = append(partitions[p.Topic], p.Partition)
			}
		}
		t.reassign(g, by, epoch, partitions)
	}
}

// checkResponse checks that a member gets only partitions that are free.
func (t *consumerTracker) checkResponse(g *trackedGroup, by consumption.Sender, epoch int32, assigned []consumption.Assigned) {
	m := g.heartbeats[by.Member]
	if m == nil {
		m = &heartbeatMember{mayOwn: map[consumption.Assigned]int32{}}
		g.heartbeats[by.Member] = m
	}
	for _, p := range assigned {
		if _, had := m.mayOwn[p]; had {
			continue
		}
		previous := g.lastAssigned[p]
		if other := g.heartbeats[previous]; other != nil && other != m {
			if since, owns := other.mayOwn[p]; owns {
				t.unconfirmed = append(t.unconfirmed, unconfirmedMove{g.client(consumption.Sender{Member: previous}), fmt.Errorf(
					"group %s gave %s-%d to %s in epoch %d, but %s has had it since epoch %d, has not revoked it and was not removed",
					by.Group, p.Topic, p.Partition, by.Member, epoch, previous, since)})
			}
		}
		m.mayOwn[p], g.lastAssigned[p] = epoch, by.Member
	}
}

// reassign records the assignment of a member of a consumer group. The cluster cannot see when a client stops working
// on a partition, so an ownership lasts until the partition's next one begins.
func (t *consumerTracker) reassign(g *trackedGroup, by consumption.Sender, epoch int32, partitions map[string][]int32) {
	c := g.client(by)
	owns := map[string][]int32{}
	maps.Copy(owns, c.owns)
	for topic, numbers := range partitions {
		for _, n := range numbers {
			if previous := g.partition(brokersim.TopicPartition{Topic: topic, Partition: n}).owner; previous != nil && previous != c {
				previous.lose(topic, n)
			}
			if !slices.Contains(owns[topic], n) {
				owns[topic] = append(slices.Clip(owns[topic]), n)
			}
		}
	}
	g.generation = 0 // If the group becomes a classic one, its next assignment ends every ownership.
	t.assign(g, by, epoch, owns)
}

func (c *consumer) lose(topic string, partition int32) {
	if i := slices.Index(c.owns[topic], partition); i >= 0 {
		c.owns[topic] = slices.Delete(c.owns[topic], i, i+1)
	}
	if c.reports != nil {
		c.reports.Revoked(map[string][]int32{topic: {partition}})
	}
}

// protocolViolations returns an error for each partition that a consumer group gave to two members at once.
func (t *consumerTracker) protocolViolations() (violations []error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, move := range t.unconfirmed {
		if !move.from.removed {
			violations = append(violations, move.violation)
		}
	}
	return violations
}

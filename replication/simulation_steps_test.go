package replication

import (
	"fmt"
	"reflect"
	"time"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// This file holds the random steps of a simulation.

// step performs one random action.
func (s *simulation) step() {
	s.done.steps++
	n := s.nodes[s.rng.IntN(len(s.nodes))]
	switch roll := s.rng.IntN(100); {
	case roll < 18:
		s.send(n)
	case roll < 22:
		s.consume(n)
	case roll < 24:
		s.delete(n)
	case roll < 67:
		s.copy(n)
	case roll < 80:
		s.alter(n)
	case roll < 82:
		s.tickAll()
	case roll < 85:
		pause := time.Duration(s.rng.IntN(20)) * time.Second
		time.Sleep(pause)
		s.observe("%v pass", pause)
	case roll < 90:
		n.metadataBlocked = n.up && !n.metadataBlocked && s.rng.IntN(3) == 0
		if n.up && !n.metadataBlocked {
			n.learn()
		}
		s.observe("broker %d deaf: %v", n.id, n.metadataBlocked)
	case roll < 93:
		s.session(n)
	case roll < 95:
		s.apply(state.ElectLeaders{Partitions: []metadata.TopicIDPartition{s.tp}})
		s.observe("preferred election")
	case roll < 97:
		if n.up {
			s.must(n.log.Sync())
			n.checkpoint = n.replica.HighWatermark()
			s.observe("broker %d syncs", n.id)
		}
	default:
		s.crashOrStart(n)
	}
	for _, n := range s.nodes {
		if b, _ := s.state.Image().Broker(n.id); n.up && b.Fenced && s.rng.IntN(8) == 0 {
			n.unfence() // its heartbeats arrive again
		}
		if !n.up && s.rng.IntN(12) == 0 {
			s.crashOrStart(n)
		}
	}
}

func (s *simulation) must(err error) { s.expect(err == nil, "%v", err) }

// consume makes a client ask some broker for the end of the partition, and for records.
func (s *simulation) consume(n *node) {
	if !n.up {
		return
	}
	res := n.replica.Read(nil, ReadRequest{Offset: s.rng.Int64N(n.log.LogEndOffset() + 1), MaxBytes: 1 << 10, AtLeastOne: true,
		CurrentLeaderEpoch: -1, LastFetchedEpoch: -1, Follower: Consumer}, time.Now())
	if res.Err == nil {
		for _, wrong := range s.oracle.read(res.Records) {
			s.violated("%s", wrong)
		}
	}
	// This client knows the newest epoch. One that does not may be told an older end.
	end, _, err := n.replica.EndOffset(s.partition().LeaderEpoch)
	if err == nil {
		for _, wrong := range s.oracle.listed(end) {
			s.violated("%s", wrong)
		}
	}
	s.observe("broker %d tells a consumer %d, %v", n.id, end, err)
}

// send produces to a broker, usually to one that believes that it leads.
func (s *simulation) send(n *node) {
	for range 3 {
		if n.up && n.replica.Status().Role == Leading {
			break
		}
		n = s.nodes[s.rng.IntN(len(s.nodes))]
	}
	var values []string
	for range 1 + s.rng.IntN(3) {
		s.values++
		values = append(values, fmt.Sprint("v", s.values))
	}
	acks := int16(acksAll)
	if s.rng.IntN(4) == 0 {
		acks = 1
	}
	p := s.produce(values[0], n.id, acks, nil, values...)
	s.observe("produce %v to %d, acks=%d: %d %v", values, n.id, acks, p.at.BaseOffset, p.err)
}

// copy advances a follower's fetch by one step.
func (s *simulation) copy(n *node) {
	if !n.up {
		return
	}
	switch {
	case n.asked == nil:
		err := n.ask(s.how())
		s.observe("broker %d asks: %v", n.id, err)
		if err == nil && s.rng.IntN(3) > 0 {
			s.copy(n)
			if s.rng.IntN(2) == 0 && n.asked == nil {
				s.copy(n)
			}
		}
	case s.rng.IntN(8) == 0:
		n.asked = nil
		s.observe("the answer to broker %d is lost", n.id)
	default:
		s.observe("broker %d gets an answer: %v", n.id, n.deliver())
	}
}

func (s *simulation) how() fetchOptions {
	if s.rng.IntN(2) == 0 {
		return fetchOptions{maxBytes: 1} // one batch at a time
	}
	return fetchOptions{maxBytes: 1 << 20}
}

// alter advances the ISR proposals and their responses by one step.
func (s *simulation) alter(n *node) {
	switch {
	case !n.up:
	case len(n.answers) > 0 && s.rng.IntN(2) == 0:
		a := n.answers[0]
		n.answers = n.answers[1:]
		if s.rng.IntN(4) == 0 {
			a.err = metadata.ErrRequestTimedOut
		}
		n.replica.Answered(a.p, a.err, time.Now())
		s.observe("broker %d is answered %v: %v", n.id, a.p, a.err)
	case len(n.proposals) > 0:
		p := n.proposals[0]
		n.proposals = n.proposals[1:]
		if s.rng.IntN(5) == 0 {
			n.answers = append(n.answers, alterResponse{p, metadata.ErrRequestTimedOut})
			s.observe("%v of broker %d is lost", p, n.id)
			return
		}
		s.observe("broker %d proposes %v: %v", n.id, p, n.decide(p))
	case n.last != nil && s.rng.IntN(4) == 0:
		answers := n.answers
		err := n.decide(*n.last)
		n.answers = answers
		s.observe("broker %d proposes %v once more: %v", n.id, n.last, err)
	}
}

func (s *simulation) tickAll() {
	for _, n := range s.nodes {
		if n.up {
			s.tick(n)
		}
	}
	s.observe("all replicas are ticked")
}

// tick ticks a replica. If the replica does not ask for another tick, there must be nothing for it
// to do, however late the tick comes.
func (s *simulation) tick(n *node) {
	n.tickRequested = false
	n.replica.Tick(time.Now())
	if n.tickRequested {
		return
	}
	before, proposals := n.replica.Status(), len(n.proposals)
	high, low := n.replica.highWatermark.state, n.replica.lowWatermark.state
	n.replica.Tick(time.Now().Add(time.Hour))
	if after := n.replica.Status(); len(n.proposals) > proposals || !reflect.DeepEqual(before, after) ||
		high != n.replica.highWatermark.state || low != n.replica.lowWatermark.state || n.tickRequested {
		s.fail("broker %d had not requested a tick, but the tick changed its status to %+v from %+v", n.id, after, before)
	}
}

// session fences or unfences a broker, regardless of the state of its process.
func (s *simulation) session(n *node) {
	b, _ := s.state.Image().Broker(n.id)
	switch {
	case b.Fenced && n.up:
		n.unfence()
		s.observe("broker %d is unfenced", n.id)
	case !b.Fenced:
		n.fence("silence")
		s.observe("broker %d is fenced", n.id)
	}
}

// crashOrStart crashes or starts a process. At most min ISR - 1 brokers may have lost power at a time, which is
// what acks=all guarantees to survive.
func (s *simulation) crashOrStart(n *node) {
	switch {
	case !n.up:
		n.fence("its process is gone")
		s.must(n.start())
		if s.rng.IntN(4) > 0 {
			n.unfence()
		}
		s.observe("broker %d starts", n.id)
	case s.rng.IntN(2) == 0 && (s.lossy[n.id] || len(s.lossy) < s.minISR-1):
		s.done.powerLosses++
		s.lossy[n.id] = true
		n.crash()
		n.disk.PowerLoss()
		s.observe("broker %d loses power", n.id)
	default:
		s.done.kills++
		n.crash()
		s.observe("broker %d is killed", n.id)
	}
}

// recover ends all faults and expects the partition to become healthy.
func (s *simulation) recover() {
	for _, n := range s.nodes {
		if !n.up {
			s.crashOrStart(n)
		}
		n.metadataBlocked = false
		n.learn()
		n.unfence()
	}
	s.observe("all faults have ended")
	for range 12 {
		for _, n := range s.nodes {
			n.asked = nil
			for range 1000 {
				before := n.log.LogEndOffset()
				if n.ask(fetchOptions{maxBytes: 1 << 20}) != nil {
					break
				}
				diverging := n.asked.resp.Diverging != nil
				if n.deliver() != nil || !diverging && n.log.LogEndOffset() == before {
					break
				}
			}
		}
		s.observe("all followers have caught up")
		for _, n := range s.nodes {
			for len(n.proposals)+len(n.answers) > 0 {
				s.settleProposals(n)
			}
		}
		time.Sleep(s.lag / 2)
		for _, n := range s.nodes {
			s.must(n.SaveLogStarts())
		}
		s.tickAll()
	}
	p := s.partition()
	s.expect(len(p.ISR) == len(s.nodes), "after recovery, the ISR is %v of %v", p.ISR, p.Replicas)
	start := int64(0)
	for _, n := range s.nodes {
		start = max(start, n.log.LogStartOffset())
	}
	first := fmt.Sprint(s.nodes[0].batchesFrom(start))
	for _, n := range s.nodes {
		s.expect(fmt.Sprint(n.batchesFrom(start)) == first, "after recovery, the logs of brokers 1 and %d differ", n.id)
		end, hw := n.log.LogEndOffset(), n.replica.HighWatermark()
		s.expect(end == hw, "after recovery, the high watermark of broker %d is %d of %d", n.id, hw, end)
	}
	for _, d := range s.deletes {
		s.violated("after recovery, %s still waits", d.name)
	}
	for _, p := range s.produces {
		s.expect(p.resolved, "after recovery, %s still waits", p.name)
	}
	s.done.elections = int(p.LeaderEpoch)
}

func (s *simulation) settleProposals(n *node) {
	for _, a := range n.answers {
		n.replica.Answered(a.p, a.err, time.Now())
	}
	n.answers = nil
	if len(n.proposals) > 0 {
		p := n.proposals[0]
		n.proposals = n.proposals[1:]
		_ = n.decide(p)
	}
	s.observe("broker %d sends its pending proposals", n.id)
}

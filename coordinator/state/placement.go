package state

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// placer chooses the replicas of new partitions so that
//
//   - leaders are assigned round-robin over all live brokers, from a random start, alternating between racks;
//   - the replicas of one partition are spread over as many racks as possible;
//   - the order of the followers changes with each round, so that the partitions led by a broker that dies are spread
//     over all other brokers;
//   - if racks of different sizes give a broker more replicas, the next round compensates as far as the racks allow;
//   - a broker that is fenced or shutting down is chosen only if there are no others, and never as the first replica.
//
// The seed is its only source of randomness.
type placer struct {
	ring   []candidate // live brokers, alternating between racks
	spare  []candidate // brokers that are fenced or shutting down
	rng    *rand.PCG
	placed map[int32]int // number of replicas that this command has given to each broker
	before map[int32]int // a copy of placed from the start of this round
}

type candidate struct {
	id   int32
	rack string
}

func newPlacer(brokers []metadata.Broker, seed uint64) *placer {
	p := &placer{rng: rand.NewPCG(seed, 0x9e3779b97f4a7c15), placed: map[int32]int{}}
	racks := map[string]int{} // number of brokers of each rack so far
	turn := map[int32]int{}
	for _, b := range brokers {
		s := candidate{id: b.ID, rack: b.Rack}
		if !b.Active() {
			p.spare = append(p.spare, s)
			continue
		}
		turn[b.ID] = racks[b.Rack]
		racks[b.Rack]++
		p.ring = append(p.ring, s)
	}
	slices.SortFunc(p.ring, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(turn[a.id], turn[b.id]), cmp.Compare(a.rack, b.rack), cmp.Compare(a.id, b.id))
	})
	return p
}

// place returns the replicas of each partition of a new topic, the leader first in each list.
func (p *placer) place(partitions, rf int) ([][]int32, error) {
	if known := len(p.ring) + len(p.spare); rf > known {
		return nil, fmt.Errorf("%w: %d, there are %d brokers", metadata.ErrInvalidReplicationFactor, rf, known)
	}
	if len(p.ring) == 0 {
		return nil, fmt.Errorf("%w: all brokers are fenced or shutting down", metadata.ErrInvalidReplicationFactor)
	}
	n := len(p.ring)
	start := int(p.rng.Uint64() % uint64(n))
	assignment := make([][]int32, partitions)
	for i := range assignment {
		if i%n == 0 {
			p.before = maps.Clone(p.placed)
		}
		first := (start + i) % n
		assignment[i] = p.replicas(first, first+1+(i/n)%max(1, n-1), rf)
	}
	return assignment, nil
}

// replicas chooses the replicas of one partition. ring[first] leads; among followers of equal rank
// the first in the ring from ring[from] on is chosen.
func (p *placer) replicas(first, from, rf int) []int32 {
	chosen := []candidate{p.ring[first]}
	candidates := slices.Concat(p.ring[from%len(p.ring):], p.ring[:from%len(p.ring)], p.spare)
	for len(chosen) < rf {
		best := -1
		var rank [3]int
		for i, c := range candidates {
			if slices.Contains(chosen, c) {
				continue
			}
			r := p.rank(c, chosen, i >= len(p.ring))
			if best < 0 || slices.Compare(r[:], rank[:]) < 0 {
				best, rank = i, r
			}
		}
		chosen = append(chosen, candidates[best])
	}
	ids := make([]int32, rf)
	for i, s := range chosen {
		ids[i] = s.id
		p.placed[s.id]++
	}
	return ids
}

// rank orders candidates: live brokers come first, then those in other racks than the chosen ones,
// then those that had the fewest replicas when the round began.
func (p *placer) rank(c candidate, chosen []candidate, spare bool) (r [3]int) {
	if spare {
		r[0] = 1
	}
	for _, s := range chosen {
		if s.rack == c.rack {
			r[1]++
		}
	}
	r[2] = p.before[c.id]
	return r
}

package metadata

import "slices"

// Moving reports whether the partition is being reassigned (KIP-455).
func (p Partition) Moving() bool { return len(p.To) > 0 }

// Target returns the replicas that the partition will have after its reassignment, or the current ones if there is
// none.
func (p Partition) Target() []int32 {
	if p.Moving() {
		return p.To
	}
	return p.Replicas
}

// Adding returns the replicas that a reassignment adds, in sync or not; nil if there are none.
func (p Partition) Adding() []int32 { return idsExcept(p.To, p.From) }

// Removing returns the replicas that are removed when a reassignment completes; nil if there are none.
func (p Partition) Removing() []int32 { return idsExcept(p.Replicas, p.Target()) }

func idsExcept(ids, others []int32) (rest []int32) {
	for _, id := range ids {
		if !slices.Contains(others, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

package machine

import "slices"

// A Roster says which nodes a cluster has, and which brokers it had. Ids of brokers count from 1, first
// through the founders and then through those that were added, so none is given twice. A Roster is a
// value: no method changes it.
type Roster struct {
	Founders     int      `json:"brokers"` // how many brokers the cluster was made with
	Coordinators int      `json:"coordinators"`
	Added        []Joiner `json:"added,omitempty"`
	Gone         []int32  `json:"decommissioned,omitempty"`
}

// A Joiner is a broker that was added to a running cluster. No option describes it.
type Joiner struct {
	Rack string `json:"rack"`
}

// Last returns the highest id that a broker has ever had.
func (r Roster) Last() int32 { return int32(r.Founders + len(r.Added)) }

// Brokers returns the ids of the brokers that the cluster has, in order.
func (r Roster) Brokers() (ids []int32) {
	for id := int32(1); id <= r.Last(); id++ {
		if !slices.Contains(r.Gone, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// With returns the roster with one more broker, whose id is its Last.
func (r Roster) With(j Joiner) Roster {
	r.Added = append(slices.Clip(r.Added), j)
	return r
}

// Without returns the roster without a broker.
func (r Roster) Without(id int32) Roster {
	r.Gone = append(slices.Clip(r.Gone), id)
	return r
}

// Rack returns the rack of a broker, given those of the founders.
func (r Roster) Rack(id int32, founders []string) string {
	switch i := int(id) - 1; {
	case i >= r.Founders:
		return r.Added[i-r.Founders].Rack
	case i < len(founders):
		return founders[i]
	}
	return ""
}

// Addresses returns the address of a broker at each listener. The ports of one listener may follow
// right after those that the founders have at another, so an added broker skips the ports that brokers
// before it have or had. That depends on nothing but its id: it finds the same ports at every start.
func (r Roster) Addresses(id int32, listeners []Listener) (all []*Address) {
	given := map[int]bool{}
	for broker := int32(1); broker <= r.Last(); broker++ {
		for _, l := range listeners {
			a := NewAddress(broker, l, func(port int) bool { return given[port] })
			if l.FirstPort > 0 {
				for given[a.port] {
					a.port++
				}
				given[a.port] = true
			}
			if broker == id {
				all = append(all, a)
			}
		}
	}
	return all
}

// possible reports whether a cluster can have come to this roster.
func (r Roster) possible() bool {
	if r.Founders < 1 || r.Founders > MaxBrokers || !slices.Contains(QuorumSizes, r.Coordinators) {
		return false
	}
	n := len(r.Brokers())
	return n >= 1 && n <= MaxBrokers && n+len(r.Gone) == int(r.Last())
}

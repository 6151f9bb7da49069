package machine

import "slices"

// A Roster lists the nodes that a cluster has, and the brokers that it has decommissioned. Broker ids count from 1,
// first through the initial brokers (the founders) and then through the added ones, so no id is reused. A Roster is
// immutable: its methods return modified copies.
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

// Rack returns the rack of a broker. founders holds the racks of the initial brokers.
func (r Roster) Rack(id int32, founders []string) string {
	switch i := int(id) - 1; {
	case i >= r.Founders:
		return r.Added[i-r.Founders].Rack
	case i < len(founders):
		return founders[i]
	}
	return ""
}

// Addresses returns a broker's address for each listener. The port range of one listener may directly follow the
// initial brokers' ports of another, so an added broker skips the ports that brokers with lower ids have or had.
// The result depends only on the broker's id, so the broker gets the same ports at every start.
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

// valid reports whether this roster is one that a real cluster can have.
func (r Roster) valid() bool {
	if r.Founders < 1 || r.Founders > MaxBrokers || !slices.Contains(QuorumSizes, r.Coordinators) {
		return false
	}
	n := len(r.Brokers())
	return n >= 1 && n <= MaxBrokers && n+len(r.Gone) == int(r.Last())
}

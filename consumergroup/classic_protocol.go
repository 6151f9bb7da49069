package consumergroup

import "slices"

// supports reports whether the group could accept a member with these protocols: at least one of
// them must be known to every current member.
func (g *classicGroup) supports(protocolType string, protocolCounts []Protocol) bool {
	if g.state == Empty {
		return protocolType != "" && len(protocolCounts) > 0
	}
	common := g.supportedByAll()
	return protocolType == g.protocolType && slices.ContainsFunc(protocolCounts, func(p Protocol) bool { return common(p.Name) })
}

// supportedByAll returns a function that reports whether every member supports a protocol. Usually the first
// protocol is supported, so a linear search of the members' lists is fastest. But a list may have tens of
// thousands of names, and searching for each would block all groups, so later calls use a map.
func (g *classicGroup) supportedByAll() func(name string) bool {
	const searches = 4
	asked, knownTo := 0, map[string]int(nil)
	return func(name string) bool {
		if asked++; asked <= searches {
			return !slices.ContainsFunc(g.members, func(m *member) bool { _, ok := m.metadata(name); return !ok })
		}
		if knownTo == nil {
			knownTo = g.protocolCounts()
		}
		return knownTo[name] == len(g.members)
	}
}

// protocolCounts returns for each protocol how many members support it, counting from the oldest member up to
// the first one that does not.
func (g *classicGroup) protocolCounts() map[string]int {
	knownTo := map[string]int{}
	for i, m := range g.members {
		for _, p := range m.Protocols {
			if knownTo[p.Name] == i { // Otherwise m lists it twice, or an older member does not support it.
				knownTo[p.Name]++
			}
		}
	}
	return knownTo
}

// chooseProtocol chooses the generation's protocol. Each member votes for the first protocol in its list that
// all members support. In a tie, the choice of the older member wins.
func (g *classicGroup) chooseProtocol() string {
	votes, chosen, common := map[string]int{}, "", g.supportedByAll()
	for _, m := range g.members {
		for _, p := range m.Protocols {
			if votes[p.Name] > 0 || common(p.Name) {
				votes[p.Name]++
				break
			}
		}
	}
	for _, m := range g.members {
		for _, p := range m.Protocols {
			if votes[p.Name] > votes[chosen] {
				chosen = p.Name
			}
		}
	}
	return chosen
}

func (m *Member) metadata(protocol string) (string, bool) {
	for i := range m.Protocols {
		if m.Protocols[i].Name == protocol {
			return m.Protocols[i].Metadata, true
		}
	}
	return "", false
}

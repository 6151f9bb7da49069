package coordinator

import (
	"strings"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// addLinks adds to the events of one Raft entry the names of the client links through which the members connect.
// If such a member expires, the event names the most recent kill of its link as a cause.
func addLinks(events []event.Event, before, after *consumergroup.Metadata) {
	named := map[string]bool{}
	for _, e := range events {
		g := payload.Of[payload.Group](e.Data)
		named[g.Member], named[g.Leader] = true, true
	}
	links, prefix := map[string]string{}, "/"+event.ClientNode("") // links is by member id
	for _, group := range []*consumergroup.Metadata{before, after} {
		if group == nil {
			continue
		}
		for i := range group.Members {
			if link, ok := strings.CutPrefix(group.Members[i].ClientHost, prefix); ok && named[group.Members[i].ID] {
				links[group.Members[i].ID] = link
			}
		}
	}
	for i := range events {
		e := &events[i]
		g := payload.Of[payload.Group](e.Data)
		if link, ok := links[g.Leader]; ok {
			e.Data["leader-link"] = link
		}
		if link, ok := links[g.Member]; ok {
			e.Data["link"] = link
			if e.Kind == event.GroupMemberExpired {
				e.Because = append(e.Because, event.ProcessKey(event.ClientNode(link)))
			}
		}
	}
}

package coordinator

import (
	"strings"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
)

// addLinks adds to the events of one Raft entry the names of the client links through which the members connect.
// If such a member expires, the event names the most recent kill of its link as a cause.
func addLinks(events []event.Event, before, after *consumergroup.Metadata) {
	named := map[string]bool{}
	for i := range events {
		for _, key := range []string{"member", "leader"} {
			if id, ok := events[i].Data[key].(string); ok {
				named[id] = true
			}
		}
	}
	links, prefix := map[any]string{}, "/"+event.ClientNode("") // links is by member id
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
		for idKey, linkKey := range map[string]string{"member": "link", "leader": "leader-link"} {
			if link, ok := links[e.Data[idKey]]; ok {
				e.Data[linkKey] = link
			}
		}
		if link, ok := e.Data["link"].(string); ok && e.Kind == event.GroupMemberExpired {
			e.Because = append(e.Because, event.ProcessKey(event.ClientNode(link)))
		}
	}
}

package coordinator

import (
	"strings"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
)

// withLinks adds to the events of one group change the names of the client links through which the members connect.
// If such a member expires, the event names the most recent kill of its link as a cause.
func withLinks(events []event.Event, before, after *consumergroup.Facts) []event.Event {
	if len(events) == 0 {
		return nil
	}
	links := map[any]string{} // by member id
	for _, group := range []*consumergroup.Facts{before, after} {
		if group == nil {
			continue
		}
		for i := range group.Members {
			if link, ok := strings.CutPrefix(group.Members[i].ClientHost, "/"+event.ClientNode("")); ok {
				links[group.Members[i].ID] = link
			}
		}
	}
	for i := range events {
		e := &events[i]
		for idKey, linkKey := range map[string]string{"member": "link", "leader": "leader-link", "old": "old-link"} {
			if link, ok := links[e.Data[idKey]]; ok {
				e.Data[linkKey] = link
			}
		}
		if link, ok := e.Data["link"].(string); ok && e.Kind == event.GroupMemberExpired {
			e.Because = append(e.Because, event.ProcessKey(event.ClientNode(link)))
		}
	}
	return events
}

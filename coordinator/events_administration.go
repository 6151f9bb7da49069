package coordinator

import (
	"maps"
	"slices"
	"strconv"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/security/auth"
	"github.com/brokersim/brokersim/metadata"
)

func moveEvent(m *state.Move) event.Event {
	e := event.Event{
		Topic: m.Topic, Part: m.Partition, Key: event.ReassignmentKey(m.Topic, m.Partition),
		Data: map[string]any{"from": m.During.From, "to": m.During.To},
	}
	switch m.What {
	case state.MoveBegun:
		e.Kind, e.Data["adding"], e.Data["removing"] = event.ReassignmentBegun, m.During.Adding(), m.During.Removing()
	case state.MoveCompleted:
		e.Kind, e.Because = event.ReassignmentCompleted, []event.Key{e.Key}
	case state.MoveCancelled:
		e.Kind, e.Because = event.ReassignmentCancelled, []event.Key{e.Key}
	}
	return e
}

// configEvents returns an event for each config, quota, ACL and credential that the deltas change.
func configEvents(before *metadata.Image, deltas []metadata.Delta) (events []event.Event) {
	for _, d := range deltas {
		switch d := d.(type) {
		case metadata.TopicConfigured:
			t := before.TopicByID(d.ID)
			events = append(events, configDiffEvents("topic "+t.Name, t.Name, t.Configs, d.Configs)...)
		case metadata.ResourceConfigured:
			if d.Resource.Type == metadata.BrokerScope || d.Resource.Type == metadata.GroupScope {
				events = append(events, configDiffEvents(d.Resource.Description(), "", before.Configs(d.Resource), d.Configs)...)
			}
		case metadata.QuotasChanged:
			events = append(events, configDiffEvents(d.Entity.String(), "", asText(before.QuotasOf(d.Entity)), asText(d.Quotas))...)
		case metadata.ACLChanged:
			events = append(events, event.Event{Kind: event.ACLChanged, Part: -1, Data: map[string]any{"acl": d.ACL.String(), "deleted": d.Deleted}})
		case metadata.CredentialChanged:
			events = append(events, event.Event{Kind: event.CredentialChanged, Part: -1, Data: map[string]any{
				"user": d.Key.User, "mechanism": auth.CredentialName(d.Key.Mechanism), "deleted": d.Credential == metadata.Credential{},
			}})
		}
	}
	return events
}

// ignoredConfigEvents returns an event for each config that the deltas set but that has no effect in brokersim.
func ignoredConfigEvents(before *metadata.Image, deltas []metadata.Delta) (events []event.Event) {
	topic := func(name string) metadata.ConfigResource {
		return metadata.ConfigResource{Type: metadata.TopicScope, Name: name}
	}
	for _, d := range deltas {
		switch d := d.(type) {
		case metadata.TopicCreated:
			events = append(events, event.IgnoredConfigs(topic(d.Topic.Name), d.Topic.Configs)...)
		case metadata.TopicConfigured:
			events = append(events, event.IgnoredConfigs(topic(before.TopicByID(d.ID).Name), d.Configs)...)
		case metadata.ResourceConfigured:
			events = append(events, event.IgnoredConfigs(d.Resource, d.Configs)...)
		}
	}
	return events
}

// redactedValue returns a config value for use in an event. It hides passwords, because events are printed and saved.
func redactedValue(name, value string) string {
	if def, _ := metadata.LookupConfig(metadata.BrokerScope, name); def.Type == metadata.PasswordConfig {
		return "[hidden]"
	}
	return value
}

func configDiffEvents(of, topic string, was, now map[string]string) (events []event.Event) {
	add := func(data map[string]any) {
		events = append(events, event.Event{Kind: event.ConfigChanged, Topic: topic, Part: -1, Data: data})
	}
	for _, name := range slices.Sorted(maps.Keys(was)) {
		if _, stays := now[name]; !stays {
			add(map[string]any{"of": of, "name": name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if old, had := was[name]; !had || old != now[name] {
			add(map[string]any{"of": of, "name": name, "value": redactedValue(name, now[name])})
		}
	}
	return events
}

func asText(quotas map[string]float64) map[string]string {
	texts := make(map[string]string, len(quotas))
	for key, value := range quotas {
		texts[key] = strconv.FormatFloat(value, 'f', -1, 64)
	}
	return texts
}

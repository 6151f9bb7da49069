package event

// The helpers in this file format the fields of an event for its narration.

import (
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/internal/observe/payload"
)

// nodeName returns the event's node as it is written in a sentence: "broker 2" for "broker-2".
func (e Event) nodeName() string {
	if e.Node == "" {
		return "the cluster"
	}
	return strings.Replace(e.Node, "-", " ", 1)
}

func (e Event) partition() string { return fmt.Sprintf("%s-%d", e.Topic, e.Part) }

// group returns "group billing", for example.
func (e Event) group() string { return fmt.Sprintf("group %v", e.get("group")) }

// count formats the number in Data[key] with the singular or the plural: "1 group", "2 groups".
func (e Event) count(key, singular, plural string) string {
	n := fmt.Sprint(e.get(key))
	if n == "1" {
		return n + " " + singular
	}
	return n + " " + plural
}

func (e Event) members() string { return e.count("members", "member", "members") }

// member returns the name of the link through which the member connects, or the member id if there is no link.
// In a server-side group the id is random, so there the client id precedes its beginning.
func (e Event) member() any {
	if g := payload.Of[payload.Group](e.Data); g.Client != "" && e.serverSide() && g.Link == "" {
		return fmt.Sprintf("%s-%.6s", g.Client, g.Member)
	}
	return e.linkOr("link", "member")
}

func (e Event) linkOr(linkKey, idKey string) any {
	if link, ok := e.Data[linkKey]; ok {
		return link
	}
	return e.get(idKey)
}

// replica returns "orders-0 on broker 2", for example.
func (e Event) replica() string { return e.partition() + " on " + e.nodeName() }

// subject returns the most specific thing that the event names: a replica, a
// partition, a topic or a node.
func (e Event) subject() string {
	switch {
	case e.Topic != "" && e.Part >= 0 && e.Node != "":
		return e.replica()
	case e.Topic != "" && e.Part >= 0:
		return e.partition()
	case e.Topic != "":
		return e.Topic
	}
	return e.nodeName()
}

func (e Event) get(key string) any {
	if v, ok := e.Data[key]; ok {
		return v
	}
	return "?"
}

func number(v any) (int64, bool) {
	switch v := v.(type) {
	case int:
		return int64(v), true
	case int32:
		return int64(v), true
	case int64:
		return v, true
	}
	return 0, false
}

// set formats broker ids as {1,2,3}, list as 1,2,3.
func set(v any) string { return "{" + list(v) + "}" }

func list(v any) string {
	ids, ok := v.([]int32)
	if !ok {
		return fmt.Sprint(v)
	}
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = fmt.Sprint(id)
	}
	return strings.Join(texts, ",")
}

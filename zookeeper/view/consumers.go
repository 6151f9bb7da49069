package view

// /consumers has the layout of Kafka 0.8, whose consumers wrote it themselves. It has no offsets, because the
// coordinator does not know them.

import (
	"net/url"
	"strings"

	"github.com/brokersim/brokersim/consumergroup"
)

// escape converts any string to a valid znode name.
func escape(s string) string {
	switch s {
	case "":
		return "%"
	case ".", "..":
		return strings.ReplaceAll(s, ".", "%2E")
	}
	return url.PathEscape(s)
}

func (s clusterState) consumers() *node {
	return &node{child: s.group, names: func() (names []string) {
		for _, id := range s.Image.GroupIDs() {
			names = append(names, escape(id))
		}
		return names
	}}
}

func (s clusterState) group(escaped string) *node {
	id, _ := url.PathUnescape(escaped)
	kept, ok := s.Image.Group(id)
	if !ok || escape(id) != escaped {
		return nil
	}
	f, err := consumergroup.MetadataOf(kept)
	if err != nil || f == nil {
		f = new(consumergroup.Metadata)
	}
	return withChildren(map[string]*node{"ids": s.members(f), "owners": ownersNode(f)})
}

func (s clusterState) members(f *consumergroup.Metadata) *node {
	ids := map[string]*node{}
	for _, m := range f.Members {
		n := jsonNode(func() object {
			subscription := object{}
			topics, _ := f.Subscription(m)
			for _, t := range topics {
				subscription[t] = 1
			}
			return object{"version": 1, "subscription": subscription, "pattern": "static", "timestamp": formatNumber(s.started)}
		})
		n.owner = syntheticOwner
		ids[escape(m.ID)] = n
	}
	return withChildren(ids)
}

func ownersNode(f *consumergroup.Metadata) *node {
	topics, partitions := map[string]*node{}, map[string]map[string]*node{}
	for _, m := range f.Members {
		if f.Type == consumergroup.ShareGroup {
			break // Its members own no partition exclusively.
		}
		owner := textNode(m.ID)
		owner.owner = syntheticOwner
		owned, _ := f.Owned(m)
		for topic, numbers := range owned {
			if partitions[topic] == nil {
				partitions[topic] = map[string]*node{}
				topics[escape(topic)] = withChildren(partitions[topic])
			}
			for _, p := range numbers {
				partitions[topic][formatNumber(p)] = owner
			}
		}
	}
	return withChildren(topics)
}

package invariant

import (
	"fmt"
	"maps"

	"github.com/brokersim/brokersim/metadata"
)

// A History remembers elections and generations. The zero value is an empty History. It is not
// safe for concurrent use.
type History struct {
	leaders map[leadership]int32
	newest  map[metadata.TopicPartition]int32

	generations map[string]int32 // the newest generation of each group
}

type leadership struct {
	metadata.TopicPartition
	epoch int32
}

// Elected reports an election. It returns an error if the election breaks a rule: there is one
// leader per epoch, and epochs only rise.
func (h *History) Elected(topic string, partition, epoch, leader int32) error {
	if h.leaders == nil {
		h.leaders, h.newest = map[leadership]int32{}, map[metadata.TopicPartition]int32{}
	}
	at := metadata.TopicPartition{Topic: topic, Partition: partition}
	if before, ok := h.leaders[leadership{at, epoch}]; ok && before != leader {
		return fmt.Errorf("%s-%d: brokers %d and %d were both elected in epoch %d", topic, partition, before, leader, epoch)
	}
	if newest, ok := h.newest[at]; ok && epoch < newest {
		return fmt.Errorf("%s-%d: broker %d was elected in epoch %d after epoch %d", topic, partition, leader, epoch, newest)
	}
	h.leaders[leadership{at, epoch}], h.newest[at] = leader, epoch
	return nil
}

// Formed reports that a generation of a group was formed. It returns an error if that breaks a
// rule: generations only rise.
func (h *History) Formed(group string, generation int32) error {
	if h.generations == nil {
		h.generations = map[string]int32{}
	}
	if newest, ok := h.generations[group]; ok && generation <= newest {
		return fmt.Errorf("group %s: generation %d is formed after generation %d", group, generation, newest)
	}
	h.generations[group] = generation
	return nil
}

// GroupDeleted reports that a group was deleted. The generations of a later group of the same name
// start over.
func (h *History) GroupDeleted(group string) { delete(h.generations, group) }

// TopicDeleted reports that a topic was deleted. The epochs of a later topic of the same name start
// over.
func (h *History) TopicDeleted(topic string) {
	maps.DeleteFunc(h.leaders, func(r leadership, _ int32) bool { return r.Topic == topic })
	maps.DeleteFunc(h.newest, func(p metadata.TopicPartition, _ int32) bool { return p.Topic == topic })
}

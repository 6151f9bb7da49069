package page

import (
	"strconv"
	"strings"

	"github.com/brokersim/brokersim"
)

// A state is what the viewer shows of a cluster at one moment. assets/run.js documents its fields.
type state tree

func emptyState() state {
	return state{
		"brokers": tree{}, "nodes": tree{}, "parts": tree{}, "groups": tree{}, "transactions": tree{}, "faults": tree{},
		"producers": tree{}, "consumers": tree{}, "killed": tree{},
	}
}

func (s state) clone() state {
	copied := tree{}
	merge(copied, tree(s))
	return copied
}

// child returns the tree below a key; nil if there is none.
func child(t any, key string) tree {
	above, _ := t.(tree)
	below, _ := above[key].(tree)
	return below
}

// partitionNamedIn returns the longest partition name that occurs in a text, or "" if there is none.
func (s state) partitionNamedIn(text string) string {
	found := ""
	parts, _ := s["parts"].(tree)
	for name := range parts {
		if len(name) > len(found) && strings.Contains(text, name) {
			found = name
		}
	}
	return found
}

func partition(topic string, n int32) string {
	return brokersim.TopicPartition{Topic: topic, Partition: n}.String()
}

func ids(brokers []int32) []any {
	all := make([]any, len(brokers))
	for i, id := range brokers {
		all[i] = int64(id)
	}
	return all
}

// key returns a number as a key of a tree.
func key[N int | int32 | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// numberOf returns the number in a node's name, "2" for "broker-2".
func numberOf(node string) string { return node[strings.LastIndexByte(node, '-')+1:] }

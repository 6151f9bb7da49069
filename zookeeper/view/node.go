package view

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brokersim/brokersim/coordinator/znode"
)

// A node is a znode whose data and children are computed on demand. A nil node is a znode that does not exist.
type node struct {
	data  func() []byte
	names func() []string
	child func(name string) *node

	// These are the Stat fields that can be derived from the image, or 0 where they cannot.
	created, owner int64
	version        int32
}

func (n *node) bytes() []byte {
	if n.data == nil {
		return nil
	}
	return n.data()
}

func (n *node) children() []string {
	if n == nil || n.names == nil {
		return nil
	}
	return n.names()
}

func (n *node) childNamed(name string) *node {
	if n == nil || n.child == nil {
		return nil
	}
	return n.child(name)
}

func (n *node) descendants() (count int) {
	for _, name := range n.children() {
		count += 1 + n.childNamed(name).descendants()
	}
	return count
}

// memoized returns a copy of the node that caches its data and children, recursively.
func (n *node) memoized() *node {
	if n == nil {
		return nil
	}
	same, known := *n, map[string]*node{}
	same.data, same.names = sync.OnceValue(n.bytes), sync.OnceValue(func() []string { return slices.Clip(n.children()) })
	same.child = func(name string) *node {
		if _, ok := known[name]; !ok {
			known[name] = n.childNamed(name).memoized()
		}
		return known[name]
	}
	return &same
}

// A clusterState is a Cluster together with its start time, in milliseconds since 1970.
type clusterState struct {
	Cluster
	started   int64
	protocols string // see View.SetProtocols
}

// find returns the znode at a path, or nil. The path need not be valid.
func (s clusterState) find(path string) *node { return s.folder(topLevel).find(path) }

func (n *node) find(path string) *node {
	if !znode.ValidPath(path) {
		return nil
	}
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		n = n.childNamed(name)
	}
	return n
}

// A listing maps the names of a znode's possible children to the functions that compute them.
type listing map[string]func(clusterState) *node

func (s clusterState) folder(l listing) *node {
	n := &node{child: func(name string) *node {
		if l[name] == nil {
			return nil
		}
		return l[name](s)
	}}
	return n.withCandidates(func() []string { return slices.Sorted(maps.Keys(l)) })
}

// withCandidates makes the node list as its children those of the given names that exist.
func (n *node) withCandidates(names func() []string) *node {
	n.names = func() []string {
		return slices.DeleteFunc(names(), func(name string) bool { return n.child(name) == nil })
	}
	return n
}

func folder(l listing) func(clusterState) *node {
	return func(w clusterState) *node { return w.folder(l) }
}

// withChildren returns a node with these children.
func withChildren(children map[string]*node) *node {
	return &node{
		names: func() []string { return slices.Sorted(maps.Keys(children)) },
		child: func(name string) *node { return children[name] },
	}
}

func textNode(s string) *node { return &node{data: func() []byte { return []byte(s) }} }

// An object is a JSON object.
type object = map[string]any

func jsonNode(o func() object) *node {
	return &node{data: func() []byte {
		b, _ := json.Marshal(o()) // cannot fail for strings, numbers, lists and maps
		return b
	}}
}

// nonNilIDs returns a copy of ids that is never nil, so that it is not encoded as null.
func nonNilIDs(ids []int32) []int32 { return append([]int32{}, ids...) }

func formatNumber[T int | int32 | int64](number T) string {
	return strconv.FormatInt(int64(number), 10)
}

// parseNumber is the inverse of formatNumber. It returns -1 for any other text.
func parseNumber(s string) int32 {
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil || formatNumber(n) != s {
		return -1
	}
	return int32(n)
}

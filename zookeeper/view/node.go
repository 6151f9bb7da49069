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

// A node is a znode of which nothing is computed before it is asked for. Nil is one that does not exist.
type node struct {
	data  func() []byte
	names func() []string
	child func(name string) *node

	// What the image knows of its Stat; 0 where it knows nothing.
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

func (n *node) below(name string) *node {
	if n == nil || n.child == nil {
		return nil
	}
	return n.child(name)
}

func (n *node) descendants() (count int) {
	for _, name := range n.children() {
		count += 1 + n.below(name).descendants()
	}
	return count
}

// remembering returns the same znode, of which and below which nothing is computed twice.
func (n *node) remembering() *node {
	if n == nil {
		return nil
	}
	same, known := *n, map[string]*node{}
	same.data, same.names = sync.OnceValue(n.bytes), sync.OnceValue(func() []string { return slices.Clip(n.children()) })
	same.child = func(name string) *node {
		if _, ok := known[name]; !ok {
			known[name] = n.below(name).remembering()
		}
		return known[name]
	}
	return &same
}

// A world is a cluster, with the time of its start in ms.
type world struct {
	Cluster
	started int64
}

// find returns the znode with a path, which may be any text.
func (w world) find(path string) *node { return w.folder(tops).find(path) }

func (n *node) find(path string) *node {
	if !znode.ValidPath(path) {
		return nil
	}
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		n = n.below(name)
	}
	return n
}

// A listing is the children that a znode can have.
type listing map[string]func(world) *node

func (w world) folder(l listing) *node {
	n := &node{child: func(name string) *node {
		if l[name] == nil {
			return nil
		}
		return l[name](w)
	}}
	return n.among(func() []string { return slices.Sorted(maps.Keys(l)) })
}

// among says that the node's children are those of some names that exist.
func (n *node) among(names func() []string) *node {
	n.names = func() []string {
		return slices.DeleteFunc(names(), func(name string) bool { return n.child(name) == nil })
	}
	return n
}

func folder(l listing) func(world) *node { return func(w world) *node { return w.folder(l) } }

// holding returns a node with these children.
func holding(children map[string]*node) *node {
	return &node{
		names: func() []string { return slices.Sorted(maps.Keys(children)) },
		child: func(name string) *node { return children[name] },
	}
}

func text(s string) *node { return &node{data: func() []byte { return []byte(s) }} }

// An object is one of JSON.
type object = map[string]any

func document(o func() object) *node {
	return &node{data: func() []byte {
		b, _ := json.Marshal(o()) // of strings, numbers, lists and maps
		return b
	}}
}

// list returns ids that are not null.
func list(ids []int32) []int32 { return append([]int32{}, ids...) }

func name[T int | int32 | int64](number T) string { return strconv.FormatInt(int64(number), 10) }

// number is the reverse of name, and -1 for any other text.
func number(s string) int32 {
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil || name(n) != s {
		return -1
	}
	return int32(n)
}

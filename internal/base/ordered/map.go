package ordered

import (
	"iter"

	"github.com/tidwall/btree"
)

// A Map is sorted by its keys. The zero Map is empty. Many goroutines may read a Map that none writes to.
// Assigning a Map does not copy it: use Fork.
//
// A Map has functions in place of methods, because a generic function is compiled only where it is called.
type Map[V any] struct{ items stringTree }

// Get returns the value of a key, and whether the key is present.
func Get[V any](m Map[V], key string) (V, bool) {
	value, ok := m.items.get(key).(V)
	return value, ok
}

// Set stores a value, which must not be a nil interface, and reports whether the key was present.
func Set[V any](m *Map[V], key string, value V) (replaced bool) { return m.items.set(key, value) }

// Delete removes a key, if it is present.
func Delete[V any](m *Map[V], key string) { m.items.delete(key) }

// Len returns the number of keys.
func Len[V any](m Map[V]) int { return m.items.len() }

// Keys returns the keys in order.
func Keys[V any](m Map[V]) []string { return m.items.keys() }

// From yields the keys and values in order, without the keys that come before first, which may be "".
func From[V any](m Map[V], first string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		m.items.ascend(first, func(key string, value any) bool { return yield(key, value.(V)) })
	}
}

// Fork returns a map with the same items that may be written to. Others may read m meanwhile, but m must never be
// written to again.
func Fork[V any](m Map[V]) Map[V] { return Map[V]{m.items.fork()} }

// A stringTree is an untyped Map. Its methods are called directly and not through an interface, so that looking up a
// key allocates nothing.
type stringTree struct {
	btree any // a *stringBTree, or nil before the first write
}

type stringBTree = btree.Map[string, any]

//go:noinline
func (t stringTree) get(key string) (value any) {
	if b, ok := t.btree.(*stringBTree); ok {
		value, _ = b.Get(key)
	}
	return value
}

//go:noinline
func (t *stringTree) set(key string, value any) (replaced bool) {
	if t.btree == nil {
		t.btree = new(stringBTree)
	}
	_, replaced = t.btree.(*stringBTree).Set(key, value)
	return replaced
}

//go:noinline
func (t stringTree) delete(key string) {
	if b, ok := t.btree.(*stringBTree); ok {
		b.Delete(key)
	}
}

//go:noinline
func (t stringTree) len() int {
	if b, ok := t.btree.(*stringBTree); ok {
		return b.Len()
	}
	return 0
}

//go:noinline
func (t stringTree) keys() []string {
	if b, ok := t.btree.(*stringBTree); ok {
		return b.Keys()
	}
	return []string{}
}

//go:noinline
func (t stringTree) ascend(first string, yield func(string, any) bool) {
	if b, ok := t.btree.(*stringBTree); ok {
		b.Ascend(first, yield)
	}
}

//go:noinline
func (t stringTree) fork() stringTree {
	b, ok := t.btree.(*stringBTree)
	if !ok {
		return t
	}
	shared := *b // Copy writes to its receiver, which other goroutines may be reading
	return stringTree{shared.Copy()}
}

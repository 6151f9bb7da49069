package metadata

import (
	"iter"

	"github.com/tidwall/btree"
)

// A tree is a sorted map whose copies share the nodes that neither has changed. A nil tree is empty and can be read.
// Unlike btree.Map it takes keys that are structs.
type tree[K treeKey[K], V any] struct {
	items *btree.BTreeG[treeItem[K, V]]
}

type treeKey[K any] interface{ compare(K) int }

type treeItem[K, V any] struct {
	key   K
	value V
}

// fork returns a tree with the same items that may be written to. Others may read t meanwhile, but t must never be
// written to again.
func (t *tree[K, V]) fork() *tree[K, V] {
	if t == nil {
		less := func(a, b treeItem[K, V]) bool { return a.key.compare(b.key) < 0 }
		return &tree[K, V]{btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})}
	}
	shared := *t.items // Copy writes to its receiver
	return &tree[K, V]{shared.Copy()}
}

func (t *tree[K, V]) set(key K, value V) { t.items.Set(treeItem[K, V]{key, value}) }

func (t *tree[K, V]) delete(key K) { t.items.Delete(treeItem[K, V]{key: key}) }

// get returns the value of a key, or the zero value.
func (t *tree[K, V]) get(key K) V {
	var item treeItem[K, V]
	if t != nil {
		item, _ = t.items.Get(treeItem[K, V]{key: key})
	}
	return item.value
}

func (t *tree[K, V]) len() int {
	if t == nil {
		return 0
	}
	return t.items.Len()
}

// all yields the items in order.
func (t *tree[K, V]) all() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t != nil {
			t.items.Scan(func(item treeItem[K, V]) bool { return yield(item.key, item.value) })
		}
	}
}

// from yields the items from a key on, in order.
func (t *tree[K, V]) from(key K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t != nil {
			t.items.Ascend(treeItem[K, V]{key: key}, func(item treeItem[K, V]) bool { return yield(item.key, item.value) })
		}
	}
}

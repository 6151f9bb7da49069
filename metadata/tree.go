package metadata

import (
	"iter"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// A tree is a sorted map whose copies share the nodes that neither has changed. A nil tree is empty and can be read.
// Unlike ordered.Map it takes keys that are structs. Like ordered.Map, and for the same reason, it has no methods.
type tree[K treeKey[K], V any] struct{ items ordered.Tree }

type treeKey[K any] interface{ compare(K) int }

// treeFork returns a tree with the same items that may be written to. Others may read t meanwhile, but t must never be
// written to again.
func treeFork[K treeKey[K], V any](t *tree[K, V]) *tree[K, V] {
	if t == nil {
		return &tree[K, V]{ordered.NewTree(func(a, b any) int { return a.(K).compare(b.(K)) })}
	}
	return &tree[K, V]{t.items.Fork()}
}

func treeSet[K treeKey[K], V any](t *tree[K, V], key K, value V) { t.items.Set(key, value) }

func treeDelete[K treeKey[K], V any](t *tree[K, V], key K) { t.items.Delete(key) }

// treeGet returns the value of a key, or the zero value.
func treeGet[K treeKey[K], V any](t *tree[K, V], key K) (value V) {
	if t != nil {
		value, _ = t.items.Get(key).(V)
	}
	return value
}

func treeLen[K treeKey[K], V any](t *tree[K, V]) int {
	if t == nil {
		return 0
	}
	return t.items.Len()
}

// treeAll yields the items in order.
func treeAll[K treeKey[K], V any](t *tree[K, V]) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t != nil {
			t.items.Ascend(nil, func(key, value any) bool { return yield(key.(K), value.(V)) })
		}
	}
}

// treeFrom yields the items from a key on, in order.
func treeFrom[K treeKey[K], V any](t *tree[K, V], first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t != nil {
			t.items.Ascend(first, func(key, value any) bool { return yield(key.(K), value.(V)) })
		}
	}
}

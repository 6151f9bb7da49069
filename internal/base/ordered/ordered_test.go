package ordered

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A version is a Map and a Tree, and a Go map with the content that both must have.
type version struct {
	m    Map[int]
	tree Tree
	want map[string]int
}

func (v version) check(t *rapid.T, first string) {
	keys := slices.Sorted(maps.Keys(v.want))
	require.True(t, slices.Equal(keys, Keys(v.m)))
	require.Equal(t, []int{len(keys), len(keys)}, []int{Len(v.m), v.tree.Len()})

	want, present := v.want[first]
	got, ok := Get(v.m, first)
	require.Equal(t, []any{want, present}, []any{got, ok})
	got, ok = v.tree.Get(first).(int)
	require.Equal(t, []any{want, present}, []any{got, ok})

	var wantItems, mapItems, treeItems []any
	for _, key := range keys {
		if key >= first {
			wantItems = append(wantItems, key, v.want[key])
		}
	}
	for key, value := range From(v.m, first) {
		mapItems = append(mapItems, key, value)
	}
	v.tree.Ascend(first, func(key, value any) bool {
		treeItems = append(treeItems, key, value)
		return true
	})
	require.Equal(t, wantItems, mapItems)
	require.Equal(t, wantItems, treeItems)
}

func TestFork_WritesDoNotChangeEarlierVersions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.Map(rapid.IntRange(0, 300), func(i int) string { return fmt.Sprint(i) }) // enough for several nodes
		versions := []version{{tree: NewTree(func(a, b any) int { return cmp.Compare(a.(string), b.(string)) }), want: map[string]int{}}}
		for i := range 6 {
			old := rapid.SampledFrom(versions).Draw(t, "parent")
			v := version{Fork(old.m), old.tree.Fork(), maps.Clone(old.want)}
			for _, k := range rapid.SliceOfN(key, 40, 80).Draw(t, "set") {
				_, present := v.want[k]
				require.Equal(t, present, Set(&v.m, k, i))
				v.tree.Set(k, i)
				v.want[k] = i
			}
			for _, k := range rapid.SliceOf(key).Draw(t, "delete") {
				Delete(&v.m, k)
				v.tree.Delete(k)
				delete(v.want, k)
			}
			versions = append(versions, v)
		}
		for _, v := range versions {
			v.check(t, key.Draw(t, "first"))
		}
	})
}

// Each produce and fetch request looks up its topics, often by the bytes of an id.
func TestGet_AllocatesNothing(t *testing.T) {
	var m Map[string]
	var id [16]byte
	Set(&m, string(id[:]), "orders")
	found := false
	require.Zero(t, testing.AllocsPerRun(10, func() { _, found = Get(m, string(id[:])) }))
	require.True(t, found)
}

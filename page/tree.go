package page

import (
	"maps"
	"reflect"
	"slices"
)

// A tree is a JSON object. The viewer's state is a tree, and so is each change to it, which is applied
// as a JSON merge patch (RFC 7396): objects are merged, null removes, anything else replaces.
type tree = map[string]any

// merge applies a patch. The result shares the patch's leaf values, so they must not be modified.
func merge(to, patch tree) {
	for key, change := range patch {
		switch change := change.(type) {
		case nil:
			delete(to, key)
		case tree:
			below, ok := to[key].(tree)
			if !ok {
				below = tree{}
				to[key] = below
			}
			merge(below, change)
		default:
			to[key] = change
		}
	}
}

// diff returns the patch that turns before into after, or nil if they are equal.
func diff(before, after tree) tree {
	patch := tree{}
	for key := range before {
		if _, there := after[key]; !there {
			patch[key] = nil
		}
	}
	for key, value := range after {
		old, there := before[key]
		below, isTree := value.(tree)
		oldBelow, wasTree := old.(tree)
		switch {
		case isTree && wasTree:
			if d := diff(oldBelow, below); d != nil {
				patch[key] = d
			}
		case !there || !reflect.DeepEqual(old, value):
			patch[key] = value
		}
	}
	if len(patch) == 0 {
		return nil
	}
	return patch
}

// at returns the value at a path of keys, or nil if there is none.
func (s state) at(path ...string) any {
	var here any = tree(s)
	for _, key := range path {
		below, ok := here.(tree)
		if !ok {
			return nil
		}
		here = below[key]
	}
	return here
}

// nest returns a tree that contains only value, at a path of keys.
func nest(value any, path ...string) tree {
	for _, key := range slices.Backward(path) {
		value = tree{key: value}
	}
	return value.(tree)
}

// setAt puts a patch at a path of a larger one, unless it is nil. Unlike merge, it keeps the patch's removals.
func setAt(in, patch tree, path ...string) {
	if patch == nil {
		return
	}
	for _, key := range path[:len(path)-1] {
		if in[key] == nil {
			in[key] = tree{}
		}
		in = in[key].(tree)
	}
	in[path[len(path)-1]] = patch
}

// with returns a patch that also has the changes below a key, if there are any. It does not modify patch, which lines may share.
func with(patch tree, key string, changes tree) tree {
	if len(changes) == 0 {
		return patch
	}
	both := tree{key: changes}
	maps.Copy(both, patch)
	return both
}

package znode

import (
	"strings"
	"unicode"
)

// Root is the path of the znode that is always there.
const Root = "/"

// ValidPath reports whether a znode can have this path.
func ValidPath(path string) bool {
	rest, absolute := strings.CutPrefix(path, Root)
	if rest != "" {
		for name := range strings.SplitSeq(rest, "/") {
			if name == "" || name == "." || name == ".." || strings.ContainsFunc(name, forbiddenInPath) {
				return false
			}
		}
	}
	return absolute
}

// forbiddenInPath reports whether ZooKeeper rejects a character in a path: control characters, private-use characters,
// and everything from U+FFF0 on, which includes all that take two UTF-16 units. Invalid UTF-8 counts as U+FFFD.
func forbiddenInPath(r rune) bool {
	return unicode.IsControl(r) || r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0
}

// Split returns the parent and the name of a valid path. Both are empty for the Root.
func Split(path string) (parent, name string) {
	if path == Root {
		return "", ""
	}
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 1)], path[i+1:]
}

// Join returns the path of a child.
func Join(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }

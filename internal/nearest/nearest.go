// Package nearest finds the name that somebody probably meant to type.
package nearest

import (
	"fmt"
	"strings"
)

// maxSlips bounds the slips in a name however long it is.
const maxSlips = 3

// To returns the name that is fewest slips away from typed, if one is near enough: a slip
// for every three letters, and three at most. A slip is a letter too many, missing, wrong
// or swapped with its neighbour. Letter case and spaces around typed are no slips. Of names
// that are equally near it returns the first in the alphabet.
func To(typed string, names []string) (name string, ok bool) {
	letters := fold(typed)
	fewest := maxSlips + 1
	for _, candidate := range names {
		if candidate == typed {
			return typed, true
		}
		other := fold(candidate)
		longer, shorter := max(len(letters), len(other)), min(len(letters), len(other))
		allowed := min(longer/3, maxSlips)
		if longer-shorter > allowed {
			continue
		}
		if n := slips(letters, other); n <= allowed && (n < fewest || n == fewest && candidate < name) {
			name, fewest, ok = candidate, n, true
		}
	}
	return name, ok
}

// Hint returns the end of a message about an unknown name, `; did you mean "orders"?`, or
// nothing if no other name is near.
func Hint(typed string, names []string) string {
	name, ok := To(typed, names)
	if !ok || name == typed {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", name)
}

func fold(name string) []rune { return []rune(strings.ToLower(strings.TrimSpace(name))) }

// slips is the optimal string alignment distance, of whose table it keeps three rows.
func slips(a, b []rune) int {
	older, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range a {
		row[0] = i + 1
		for j := range b {
			replaced := last[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, last[j+1]+1, row[j]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], older[j-1]+1)
			}
		}
		older, last, row = last, row, older
	}
	return last[len(b)]
}

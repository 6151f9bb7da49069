// Package nearest suggests the name that a user probably meant to type ("did you mean ...?").
package nearest

import (
	"fmt"
	"strings"
)

// maxEdits is the largest edit distance at which a name is still suggested, however long it is.
const maxEdits = 3

// To returns the name with the smallest edit distance from typed, if that is small enough: one edit per three
// letters, and three at most. An edit inserts, deletes or replaces a letter, or swaps two adjacent ones.
// Letter case and surrounding spaces are ignored. Of equally close names, To returns the first in the alphabet.
func To(typed string, names []string) (name string, ok bool) {
	letters := normalize(typed)
	fewest := maxEdits + 1
	for _, candidate := range names {
		if candidate == typed {
			return typed, true
		}
		other := normalize(candidate)
		longer, shorter := max(len(letters), len(other)), min(len(letters), len(other))
		allowed := min(longer/3, maxEdits)
		if longer-shorter > allowed {
			continue
		}
		if n := editDistance(letters, other); n <= allowed && (n < fewest || n == fewest && candidate < name) {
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

func normalize(name string) []rune { return []rune(strings.ToLower(strings.TrimSpace(name))) }

// editDistance returns the optimal string alignment distance. It keeps only the last three rows of the table.
func editDistance(a, b []rune) int {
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

// Package fold breaks lines that are too long for a terminal or a projector.
package fold

import "strings"

// Columns is the maximum line width of the output of the command and the examples.
const Columns = 100

// Text wraps each line of text that is wider than width, at a space if there is one. Continuation lines are indented
// to the start of the line's last table column, so that timestamps and tables stay readable. Tabs become two
// spaces, and each rune has a width of one.
func Text(text string, width int) string {
	width = max(width, 1)
	var folded []string
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\t", "  "), "\n") {
		rest, indent := []rune(line), ""
		hanging := lastColumn(rest, width)
		for room := width; len(rest) > room; room = width - hanging {
			end := breakAt(rest, room)
			folded = append(folded, strings.TrimRight(indent+string(rest[:end]), " "))
			for end < len(rest) && rest[end] == ' ' {
				end++
			}
			rest, indent = rest[end:], strings.Repeat(" ", hanging)
		}
		if len(rest) > 0 || line == "" {
			folded = append(folded, indent+string(rest))
		}
	}
	return strings.Join(folded, "\n")
}

// lastColumn returns the start of the last table column that leaves enough room for text. Columns are separated by at
// least two spaces.
func lastColumn(line []rune, width int) int {
	for i := min(width*3/5, len(line)-1); i >= 2; i-- {
		if line[i] != ' ' && line[i-1] == ' ' && line[i-2] == ' ' {
			return i
		}
	}
	return min(3, width/2)
}

// breakAt returns the index at which to break a line that is longer than room.
func breakAt(line []rune, room int) int {
	for i := room; i > room/3; i-- {
		if line[i] == ' ' {
			return i
		}
	}
	return room
}

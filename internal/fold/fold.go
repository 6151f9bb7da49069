// Package fold breaks lines that are too long for a terminal or a projector.
package fold

import "strings"

// Columns is the width that the lines of the command and of the examples fit.
const Columns = 100

// Text breaks each line of text that is wider than width, at a space if there is one. The rest goes
// on below the line's last column, so that times and tables stay easy to read. Tabs become two
// spaces, and each rune counts as one column.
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

// lastColumn returns where the last column begins that leaves room for words. Two spaces part columns.
func lastColumn(line []rune, width int) int {
	for i := min(width*3/5, len(line)-1); i >= 2; i-- {
		if line[i] != ' ' && line[i-1] == ' ' && line[i-2] == ' ' {
			return i
		}
	}
	return min(3, width/2)
}

// breakAt returns how much of a line stays in room, which it does not fit.
func breakAt(line []rune, room int) int {
	for i := room; i > room/3; i-- {
		if line[i] == ' ' {
			return i
		}
	}
	return room
}

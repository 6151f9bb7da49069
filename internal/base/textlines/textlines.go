// Package textlines splits a text that a person has written into lines, whichever system or editor has saved it.
package textlines

import "strings"

// A file has CR CR LF if its line endings were converted for Windows twice.
var endings = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// Split returns the lines of a text without their endings, which may be any mixture of LF, CRLF and CR. Like
// strings.Split, it keeps empty lines, including one after the last ending. It removes byte order marks from the
// beginning of every line, because files that were concatenated have one each.
func Split(text string) []string {
	lines := strings.Split(endings.Replace(text), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimLeft(line, "\ufeff")
	}
	return lines
}

// Normalize returns the lines of [Split] with an LF between them.
func Normalize(text string) string { return strings.Join(Split(text), "\n") }

// Package docs, which tests need not import, embeds the glossary, so that the brokersim command can print it without
// the repository.
package docs

import (
	_ "embed"
	"regexp"
	"strings"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

//go:embed glossary.md
var glossary string

// An Entry is a row of the glossary.
type Entry struct {
	Words   []string // the terms that the entry explains
	Meaning string
	Demo    string // the name of the example that demonstrates them, or "" if none does
}

// Glossary returns the rows of glossary.md that have a column for a demo, in the order of the file.
func Glossary() (entries []Entry) {
	for _, line := range textlines.Split(glossary) {
		if cells := strings.Split(strings.Trim(line, "| "), " | "); len(cells) == 3 && cells[0] != "word" {
			entries = append(entries, Entry{strings.Split(cells[0], ", "), cells[1], strings.TrimPrefix(cells[2], "-")})
		}
	}
	return entries
}

// In returns the first of the entry's words that text uses, in any letter case or in the plural.
func (e Entry) In(text string) (word string, ok bool) {
	for _, word := range e.Words {
		pattern := strings.NewReplacer(" ", "[ -]", "-", "[ -]").Replace(regexp.QuoteMeta(word))
		if regexp.MustCompile(`(?i)\b` + pattern + `[sd]?\b`).MatchString(text) {
			return word, true
		}
	}
	return "", false
}

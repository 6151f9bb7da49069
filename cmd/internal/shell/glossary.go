package shell

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/docs"
	"github.com/brokersim/brokersim/internal/base/fold"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

// PrintGlossary prints the glossary entry of the term that words spell, or all entries if words is empty.
func PrintGlossary(out io.Writer, words []string) error {
	asked := strings.Join(strings.Fields(strings.Join(words, " ")), " ")
	entries := findEntries(asked)
	if len(entries) == 0 {
		var known, used []string
		for _, e := range docs.Glossary() {
			known = append(known, e.Words...)
			if word, ok := e.In(asked); ok {
				used = append(used, strconv.Quote(word))
			}
		}
		hint := nearest.Hint(asked, known)
		if hint == "" && used != nil {
			hint = ", or ask for one of " + strings.Join(used, ", ")
		}
		return fmt.Errorf("the glossary has no entry for %.40q; omit the word to list all%s", asked, hint)
	}
	var texts []string
	for _, e := range entries {
		title := strings.Join(e.Words, ", ")
		if e.Demo != "" {
			title += " (brokersim demo " + e.Demo + ")"
		}
		texts = append(texts, title+"\n    "+e.Meaning+"\n")
	}
	_, err := io.WriteString(out, fold.Text(strings.Join(texts, "\n"), fold.Columns))
	return err
}

// findEntries returns the entries of a term, or else those of the terms that contain it, as "high watermark" contains
// "watermark". An entry for only some of the asked words does not count: a share group is not a kind of "group".
func findEntries(asked string) []docs.Entry {
	if asked == "" {
		return docs.Glossary()
	}
	normalize := strings.NewReplacer("-", " ", "_", " ").Replace
	asked = normalize(strings.ToLower(asked))
	forms := []string{asked, strings.TrimSuffix(asked, "s"), strings.TrimSuffix(asked, "d")}
	var whole, partial []docs.Entry
	for _, e := range docs.Glossary() {
		terms := "| " + normalize(strings.ToLower(strings.Join(e.Words, " | "))) + " |"
		if slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(terms, "| "+form+" |") }) {
			whole = append(whole, e)
		} else if slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(terms, " "+form+" ") }) {
			partial = append(partial, e)
		}
	}
	if whole != nil {
		return whole
	}
	return partial
}

package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/docs"
	"github.com/brokersim/brokersim/internal/fold"
	"github.com/brokersim/brokersim/internal/nearest"
)

func glossaryCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "glossary [WORD...]",
		Short:   "Explain the terms that the demos use",
		Example: "  brokersim glossary ISR\n  brokersim glossary high watermark",
		RunE:    func(cmd *cobra.Command, args []string) error { return printGlossary(cmd.OutOrStdout(), args) },
	}
}

// printGlossary prints the glossary entries for words, or all entries if words is empty.
func printGlossary(out io.Writer, words []string) error {
	asked := strings.Join(strings.Fields(strings.Join(words, " ")), " ")
	var known, found []string
	for _, e := range docs.Glossary() {
		known = append(known, e.Words...)
		part := strings.Contains(" "+strings.Join(e.Words, " ")+" ", " "+strings.ToLower(asked)+" ") // matches part of a term, such as "watermark"
		if _, used := e.In(asked); used || part || asked == "" {
			found = append(found, fmt.Sprintf("%s (brokersim demo %s)\n    %s\n", strings.Join(e.Words, ", "), e.Demo, e.Meaning))
		}
	}
	if len(found) == 0 {
		return fmt.Errorf("the glossary has no entry for %.40q; omit the word to list all%s", asked, nearest.Hint(asked, known))
	}
	_, err := io.WriteString(out, fold.Text(strings.Join(found, "\n"), fold.Columns))
	return output.IgnoreClosedPipe(err)
}

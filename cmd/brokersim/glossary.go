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
		Short:   "Explain the words of the demos",
		Example: "  brokersim glossary ISR\n  brokersim glossary high watermark",
		RunE:    func(cmd *cobra.Command, args []string) error { return explain(cmd.OutOrStdout(), args) },
	}
}

// explain prints the glossary's entries for words, or all if there are none.
func explain(out io.Writer, words []string) error {
	asked := strings.Join(strings.Fields(strings.Join(words, " ")), " ")
	var known, found []string
	for _, e := range docs.Glossary() {
		known = append(known, e.Words...)
		part := strings.Contains(" "+strings.Join(e.Words, " ")+" ", " "+strings.ToLower(asked)+" ") // as "watermark" is
		if _, used := e.In(asked); used || part || asked == "" {
			found = append(found, fmt.Sprintf("%s (brokersim demo %s)\n    %s\n", strings.Join(e.Words, ", "), e.Demo, e.Meaning))
		}
	}
	if len(found) == 0 {
		return fmt.Errorf("the glossary lacks %.40q; without a word it shows all%s", asked, nearest.Hint(asked, known))
	}
	_, err := io.WriteString(out, fold.Text(strings.Join(found, "\n"), fold.Columns))
	return output.UnlessGone(err)
}

package main

import (
	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

func glossaryCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "glossary [WORD...]",
		Short:   "Explain the terms that the demos use",
		Example: "  brokersim glossary ISR\n  brokersim glossary high watermark",
		RunE: func(cmd *cobra.Command, args []string) error {
			return output.IgnoreClosedPipe(shell.PrintGlossary(cmd.OutOrStdout(), args))
		},
	}
}

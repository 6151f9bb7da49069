package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/internal/notices"
)

func licensesCommand() *cobra.Command {
	return &cobra.Command{
		Use: "licenses", Short: "Print the licenses of brokersim and of its libraries", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := io.WriteString(cmd.OutOrStdout(), notices.Text)
			return output.IgnoreClosedPipe(err)
		},
	}
}

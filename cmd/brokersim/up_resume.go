package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
)

// resumeFlags holds the flags of "brokersim up" that change a cluster which is resumed from a data directory.
type resumeFlags struct{ grow, prune bool }

func (r *resumeFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&r.grow, "grow", false, "add the brokers, partitions, replicas and topic configs that --data-dir lacks")
	f.BoolVar(&r.prune, "prune", false, "delete from --data-dir the users and ACLs that flags gave, and no longer give")
}

func (r resumeFlags) options() (opts []brokersim.Option) {
	if r.grow {
		opts = append(opts, brokersim.Grow())
	}
	if r.prune {
		opts = append(opts, brokersim.Prune())
	}
	return opts
}

// warnOfDifferences prints how the resumed cluster differs from the flags.
func warnOfDifferences(c *brokersim.Cluster, errs io.Writer) {
	for _, text := range c.Warnings() {
		printWarning(errs, "%s", optionsToFlags(text))
	}
}

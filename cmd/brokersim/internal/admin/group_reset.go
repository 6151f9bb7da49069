package admin

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
)

// reset holds the flags of "group reset".
type reset struct {
	to                    string
	earliest, latest, dry bool
	shift                 int64
	topics                []string
	partitions            []int32
}

func (e Env) groupReset() *cobra.Command {
	var r reset
	cmd := e.subcommand("reset GROUP", "Set the committed offsets of a group without members, or of a new one", 1, 1, r.run)
	cmd.Aliases = []string{"seek", "reset-offsets"}
	f := cmd.Flags()
	f.StringVar(&r.to, "to", "", positionHelp)
	f.StringVar(&r.to, "to-offset", "", "the same as --to")
	f.BoolVar(&r.earliest, "to-earliest", false, "the same as --to start")
	f.BoolVar(&r.latest, "to-latest", false, "the same as --to end")
	f.Int64Var(&r.shift, "shift-by", 0, "number of records to skip, or if negative to read again")
	f.StringSliceVarP(&r.topics, "topic", "t", nil, "topics (default: those that the group has offsets in)")
	f.Int32SliceVarP(&r.partitions, "partition", "p", nil, "partition numbers (default: all)")
	f.BoolVar(&r.dry, "dry-run", false, "only show what would be done")
	f.Bool("execute", false, "apply the reset, which is the default")
	markExclusive(cmd, "to", "to-offset", "to-earliest", "to-latest", "shift-by")
	markExclusive(cmd, "dry-run", "execute")
	return cmd
}

func (r *reset) run(c *call) error {
	if r.earliest || c.flagSet("shift-by") {
		r.to = "start"
	} else if r.latest {
		r.to = "end"
	} else if r.to == "" {
		return usageErrorf("the new position is missing; give --shift-by, or --to with %s", positionHelp)
	}
	pos, err := parsePosition("--to", r.to)
	if err != nil {
		return err
	}
	g, committed, err := c.openGroup(accessMode(!r.dry))
	if errors.As(err, new(unknownGroup)) {
		if !c.flagSet("topic") {
			return fmt.Errorf("a new group needs --topic, and %w", err)
		}
		g.name, err = c.args[0], nil // as with Kafka's tool, the commit creates the group
	}
	if err != nil {
		return err
	}
	if !c.flagSet("topic") {
		r.topics = committed.topics()
	}
	if len(r.topics) == 0 {
		return fmt.Errorf("there is no topic to reset %q in; name one with --topic", g.name)
	}
	partitions, err := c.selectPartitions(r.topics, r.partitions)
	if err != nil {
		return err
	}
	spans, err := c.locate(pos, logEnd, partitions)
	if err != nil {
		return err
	}
	var next kadm.Offsets
	t := newTable("topic", "partition", "from", "to")
	for _, p := range partitions {
		s := spans[p]
		if c.flagSet("shift-by") {
			from := max(committed[p], s.start)
			s.at = from + min(max(r.shift, s.start-from), s.end-from)
		}
		next.AddOffset(p.Topic, p.Partition, s.at, -1)
		t.add(p.Topic, p.Partition, committed.cell(p), s.at)
	}
	if r.dry {
		return c.print(t, t.String()+"a dry run: nothing has changed\n")
	}
	if g.kind == shareKind {
		err = c.retry(func() error { return c.resetShareGroup(g.name, next) })
	} else {
		err = c.retry(func() error { return c.admin.CommitAllOffsets(c.ctx, g.name, next) })
		err = requestError("commit the offsets", err, "")
	}
	if err != nil {
		return err
	}
	return c.show(t)
}

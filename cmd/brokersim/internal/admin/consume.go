package admin

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consumer holds the flags of "consume".
type consumer struct {
	offset, group, format string
	separator             separator
	partitions            []int32
	num                   uint
	exit, committed       bool
}

func (e Env) consume() *cobra.Command {
	var r consumer
	cmd := e.verb("consume TOPIC...", "Print records", 1, many, r.run)
	f := cmd.Flags()
	f.StringVarP(&r.offset, "offset", "o", "start", positions)
	f.Bool("from-beginning", false, "the same as --offset start")
	f.StringVarP(&r.group, "group", "g", "", "read as a member of this group, and commit what is printed")
	f.Int32SliceVarP(&r.partitions, "partition", "p", nil, "numbers of partitions (default: all)")
	f.UintVarP(&r.num, "num", "n", 0, "number of records to stop after; also --max-messages")
	f.UintVarP(&r.num, "count", "c", 0, "the same as --num")
	f.BoolVarP(&r.exit, "exit", "e", e.Cluster != nil, "stop where the partitions end now")
	f.BoolVar(&r.committed, "read-committed", false, "leave out open and aborted transactions")
	f.StringVarP(&r.format, "format", "f", `%v\n`, "%t topic, %p partition, %o offset, %k key, %v or %s value, %d time")
	f.VarP(&r.separator, "key-separator", "K", `print the key and this before each value, such as :, \t or \x01`)
	exclusive(cmd, "offset", "from-beginning")
	exclusive(cmd, "group", "partition")
	exclusive(cmd, "json", "format", "key-separator")
	return cmd
}

func (r *consumer) run(c *call) error {
	pos, err := parsePosition("--offset", r.offset)
	if err != nil {
		return err
	}
	write, err := r.printer(c)
	if err != nil {
		return err
	}
	if err := c.connect(r.group != ""); err != nil { // a member changes its group
		return err
	}
	partitions, err := c.choose(c.args, r.partitions)
	if err != nil {
		return err
	}
	// A log may end with a transaction's marker: without it, the end would never be seen.
	opts, until := []kgo.Opt{kgo.KeepControlRecords(), kgo.FetchMaxWait(500 * time.Millisecond)}, logEnd
	if r.committed {
		opts, until = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted())), lastStable
	}
	spans, err := c.locate(pos, until, partitions)
	if err != nil {
		return err
	}
	source, err := r.source(c, spans)
	if err != nil {
		return err
	}
	client, err := c.newClient(append(opts, source...)...)
	if err != nil {
		return err
	}
	defer client.CloseAllowingRebalance()
	unread := offsets{}
	for p, s := range spans {
		if s.at < s.end {
			unread[p] = s.end
		}
	}
	c.progress.stop()
	if !r.exit && r.num == 0 && isTerminal(c.cmd.ErrOrStderr()) {
		fmt.Fprintln(c.cmd.ErrOrStderr(), "reading until Ctrl-C; -e stops at the end")
	}
	return r.read(c, client, unread, write)
}

// source says what to read from where. It moves the spans to what a group has committed.
func (r *consumer) source(c *call, spans map[partition]span) ([]kgo.Opt, error) {
	type byTopic = map[string]map[int32]kgo.Offset
	from := byTopic{}
	for p, s := range spans {
		if from[p.Topic] == nil {
			from[p.Topic] = map[int32]kgo.Offset{}
		}
		from[p.Topic][p.Partition] = kgo.NewOffset().At(s.at)
	}
	if r.group == "" {
		return []kgo.Opt{kgo.ConsumePartitions(from)}, nil
	}
	committed, err := c.admin.FetchOffsets(c.ctx, r.group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, refusal("ask for the group's offsets", err, "")
	}
	for p, s := range spans {
		if o, ok := committed.Lookup(p.Topic, p.Partition); ok && o.At >= 0 {
			spans[p] = span{s.start, max(o.At, s.start), s.end}
		}
	}
	return []kgo.Opt{
		kgo.ConsumerGroup(r.group), kgo.ConsumeTopics(c.args...), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.Balancers(kgo.CooperativeStickyBalancer(), kgo.RangeBalancer()),
		kgo.AdjustFetchOffsetsFn(func(_ context.Context, assigned byTopic) (byTopic, error) {
			for topic, partitions := range assigned {
				for p, o := range partitions {
					if at, ok := from[topic][p]; ok && o.EpochOffset().Offset < 0 {
						partitions[p] = at
					}
				}
			}
			return assigned, nil
		}),
	}, nil
}

// read prints records until the flags or an interrupt end it. unread has the ends not yet reached.
func (r *consumer) read(c *call, client *kgo.Client, unread offsets, write printer) error {
	out := bufio.NewWriter(c.cmd.OutOrStdout())
	left := cmp.Or(r.num, math.MaxUint)
	for left > 0 && (!r.exit || len(unread) > 0) {
		ctx, cancel := context.WithTimeout(c.cmd.Context(), c.timeout)
		fetches := client.PollRecords(ctx, int(min(left, 10_000)))
		cancel()
		switch err := fetches.Err(); {
		case c.cmd.Context().Err() != nil:
			return nil
		case errors.As(err, new(*kgo.ErrDataLoss)), errors.As(err, new(*kgo.ErrGroupSession)): // the client goes on
			fmt.Fprintln(c.cmd.ErrOrStderr(), Text(err.Error()))
		case errors.Is(err, context.DeadlineExceeded) && !r.exit && !c.given("timeout"):
		case err != nil:
			return refusal("waiting for records", err, "")
		}
		records := fetches.Records()
		for _, record := range records {
			if p := (partition{Topic: record.Topic, Partition: record.Partition}); record.Offset+1 >= unread[p] {
				delete(unread, p)
			}
			if !record.Attrs.IsControl() {
				if err := write(out, *record); err != nil {
					return err
				}
				left--
			}
		}
		if err := out.Flush(); err != nil {
			return err
		}
		if r.group != "" && len(records) > 0 { // also after an interrupt: they are printed
			ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
			err := client.CommitRecords(ctx, records...)
			cancel()
			if err != nil {
				return refusal("commit what was printed", err, "")
			}
		}
		client.AllowRebalance()
	}
	return nil
}

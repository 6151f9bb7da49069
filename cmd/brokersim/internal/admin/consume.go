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

	"github.com/brokersim/brokersim/cmd/brokersim/internal/console"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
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
	cmd := e.subcommand("consume TOPIC...", "Print records", 1, unlimited, r.run)
	f := cmd.Flags()
	f.StringVarP(&r.offset, "offset", "o", "start", positionHelp)
	f.Bool("from-beginning", false, "the same as --offset start")
	f.StringVarP(&r.group, "group", "g", "", "read as a member of this group, and commit what is printed")
	f.Int32SliceVarP(&r.partitions, "partition", "p", nil, "partition numbers (default: all)")
	f.UintVarP(&r.num, "num", "n", 0, "number of records to stop after; also --max-messages")
	f.UintVarP(&r.num, "count", "c", 0, "the same as --num")
	f.BoolVarP(&r.exit, "exit", "e", e.Cluster != nil, "stop at the current end of the partitions")
	f.BoolVar(&r.committed, "read-committed", false, "leave out open and aborted transactions")
	f.StringVarP(&r.format, "format", "f", `%v\n`, "%t topic, %p partition, %o offset, %k key, %v or %s value, %d time")
	f.VarP(&r.separator, "key-separator", "K", `print the key and this before each value, such as :, \t or \x01`)
	markExclusive(cmd, "offset", "from-beginning")
	markExclusive(cmd, "group", "partition")
	markExclusive(cmd, "json", "format", "key-separator")
	return cmd
}

func (con *consumer) run(c *call) error {
	pos, err := parsePosition("--offset", con.offset)
	if err != nil {
		return err
	}
	write, err := con.printer(c)
	if err != nil {
		return err
	}
	if err := c.connect(con.group != ""); err != nil { // joining a group counts as a change
		return err
	}
	partitions, err := c.selectPartitions(c.args, con.partitions)
	if err != nil {
		return err
	}
	// A log may end with a transaction's marker, and the group's offset is to be committed beyond it.
	opts, until := []kgo.Opt{kgo.KeepControlRecords(), kgo.FetchMaxWait(500 * time.Millisecond)}, logEnd
	if con.committed {
		opts, until = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted())), lastStable
	}
	spans, err := c.locate(pos, until, partitions)
	if err != nil {
		return err
	}
	source, err := con.source(c, spans)
	if err != nil {
		return err
	}
	life, end := context.WithCancel(context.Background())
	defer end()
	client, err := c.newClient(append(append(opts, source...), kgo.WithContext(life))...)
	if err != nil {
		return err
	}
	defer func() { // leaves the group, but does not wait for ever for a cluster that is down
		defer time.AfterFunc(c.timeout, end).Stop()
		client.CloseAllowingRebalance()
	}()
	c.progress.stop()
	if !con.exit && con.num == 0 && console.IsTerminal(c.cmd.ErrOrStderr()) {
		fmt.Fprintln(c.cmd.ErrOrStderr(), "reading until Ctrl-C; -e stops at the end")
	}
	return con.read(c, client, newUnread(spans, until), write)
}

// source returns the client options that select the partitions and start offsets. For a group, it also moves the
// position in each span to the committed offset.
func (con *consumer) source(c *call, spans map[partition]span) ([]kgo.Opt, error) {
	type byTopic = map[string]map[int32]kgo.Offset
	from := byTopic{}
	for p, s := range spans {
		if from[p.Topic] == nil {
			from[p.Topic] = map[int32]kgo.Offset{}
		}
		from[p.Topic][p.Partition] = kgo.NewOffset().At(s.at)
	}
	if con.group == "" {
		return []kgo.Opt{kgo.ConsumePartitions(from)}, nil
	}
	committed, err := c.committedOffsets(con.group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}
	for p, s := range spans {
		if at, ok := committed[p]; ok {
			spans[p] = span{s.start, max(at, s.start), s.end}
		}
	}
	return []kgo.Opt{
		kgo.ConsumerGroup(con.group), kgo.ConsumeTopics(c.args...), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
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

// read prints records until the flags, a signal or the reader of the output end it.
func (con *consumer) read(c *call, client *kgo.Client, unread *unread, write printer) error {
	out := bufio.NewWriterSize(c.cmd.OutOrStdout(), 64<<10)
	left := cmp.Or(con.num, math.MaxUint)
	for left > 0 && (!con.exit || !unread.empty()) {
		fetches := con.poll(c, client, unread, int(min(left, 10_000)))
		switch err := fetches.Err(); {
		case c.cmd.Context().Err() != nil:
			return nil
		case errors.As(err, new(*kgo.ErrDataLoss)), errors.As(err, new(*kgo.ErrGroupSession)): // the client goes on
			fmt.Fprintln(c.cmd.ErrOrStderr(), EscapeText(err.Error()))
		case errors.Is(err, context.DeadlineExceeded) && !con.exit && !c.flagSet("timeout"):
		case err != nil:
			return requestError("waiting for records", err, "")
		}
		records := fetches.Records()
		for _, record := range records {
			unread.advance(partition{Topic: record.Topic, Partition: record.Partition}, record.Offset+1)
			if !record.Attrs.IsControl() {
				if err := write(out, *record); err != nil {
					return output.IgnoreClosedPipe(err)
				}
				left--
			}
		}
		if err := out.Flush(); err != nil {
			return output.IgnoreClosedPipe(err)
		}
		if con.group != "" && !c.settings.noCommit && len(records) > 0 { // commit even after an interrupt, because the records were printed
			ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
			err := client.CommitRecords(ctx, records...)
			cancel()
			if err != nil {
				return requestError("commit the offsets of the printed records", err, "")
			}
		}
		client.AllowRebalance()
	}
	return nil
}

// poll waits for records, for --timeout at most. It returns early and without records if -e has come closer
// to the end by skipping a gap.
func (con *consumer) poll(c *call, client *kgo.Client, unread *unread, most int) kgo.Fetches {
	since := time.Now()
	for wait := unread.idleTime; ; wait = min(2*wait, c.timeout) {
		ctx, cancel := context.WithTimeout(c.cmd.Context(), max(min(wait, c.timeout-c.throttle.waited(since)), time.Millisecond))
		fetches := client.PollRecords(ctx, most)
		cancel()
		waited := c.throttle.waited(since)
		if fetches.NumRecords() > 0 || !errors.Is(fetches.Err(), context.DeadlineExceeded) || c.cmd.Context().Err() != nil {
			return fetches
		}
		client.AllowRebalance() // a poll blocks rebalances even if it returns no record
		if con.exit && waited >= min(unread.idleTime, c.timeout) && unread.skipGaps(c) {
			return nil
		}
		if waited >= c.timeout {
			return fetches
		}
	}
}

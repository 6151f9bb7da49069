package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// producer holds the flags of "produce".
type producer struct {
	key, acks, compression string
	separator              separator
	headers                []string
	partition              int32
	tombstones, whole      bool
}

func (e Env) produce() *cobra.Command {
	var p producer
	cmd := e.verb("produce TOPIC [VALUE...]", "Write records: the values given, or the lines of the input", 1, many, p.run)
	f := cmd.Flags()
	f.StringVarP(&p.key, "key", "k", "", "key of every record")
	f.VarP(&p.separator, "key-separator", "K", `what stands between key and value in each line, such as :, \t or \x01`)
	f.StringArrayVarP(&p.headers, "header", "H", nil, "header, as key=value; repeatable")
	f.Int32VarP(&p.partition, "partition", "p", -1, "number of the partition; -1 chooses by the key")
	f.StringVar(&p.acks, "acks", "all", "all, 1 or 0")
	f.StringVarP(&p.compression, "compression", "z", "none", "none, gzip, snappy, lz4 or zstd")
	f.BoolVarP(&p.tombstones, "tombstone", "Z", false, "send empty values as null")
	f.BoolVar(&p.whole, "whole", false, "send all of the input as one record, byte for byte")
	exclusive(cmd, "key", "key-separator")
	return cmd
}

func (p *producer) options() ([]kgo.Opt, error) {
	codec, ok := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}[word(p.compression)]
	if !ok {
		return nil, misused("--compression %.40q: want none, gzip, snappy, lz4 or zstd", p.compression)
	}
	opts := []kgo.Opt{kgo.ProducerBatchCompression(codec), kgo.MaxBufferedBytes(2 * longest)}
	switch word(p.acks) {
	case "all", "-1":
	case "1":
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "0":
		opts = append(opts, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	default:
		return nil, misused("--acks %.40q: want all, 1 or 0", p.acks)
	}
	if p.partition != -1 {
		opts = append(opts, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	return opts, nil
}

func (p *producer) run(c *call) error {
	opts, err := p.options()
	if err != nil {
		return err
	}
	model := kgo.Record{Topic: c.args[0], Partition: p.partition}
	if c.given("key") {
		model.Key = []byte(p.key)
	}
	for _, h := range p.headers {
		at := strings.IndexAny(h, "=:") // kcat's and rpk's
		if at < 0 {
			return misused("--header %.40q: want key=value", h)
		}
		model.Headers = append(model.Headers, kgo.RecordHeader{Key: h[:at], Value: []byte(h[at+1:])})
	}
	if c.Cluster != nil && len(c.args) == 1 {
		return misused("put the values after the topic: produce %s one two", model.Topic)
	}
	if err := c.connectTo(toChange, model.Topic); err != nil {
		return err
	}
	if err := c.hasPartitions(model.Topic, p.partition); err != nil && p.partition != -1 {
		return err
	}
	configs, _ := c.configs(resource{topic: model.Topic}) // who may not read them may still write
	limit := configs["max.message.bytes"]
	if n, err := strconv.Atoi(limit.MaybeValue()); err == nil {
		opts = append(opts, kgo.ProducerBatchMaxBytes(int32(min(max(n, 512), longest))))
	}
	client, err := c.newClient(opts...)
	if err != nil {
		return err
	}
	defer client.Close()
	n, err := p.send(c, client, model)
	if err != nil {
		if errors.Is(err, kerr.MessageTooLarge) {
			err = fmt.Errorf(`%w; "topic alter" can raise max.message.bytes`, err)
		}
		return fmt.Errorf("stopped with %d written: %w", n, err)
	}
	t := newTable("topic", "written")
	t.add(model.Topic, n)
	return c.show(t)
}

// send returns how many records were acknowledged. The input may take any time; --timeout is for the
// cluster. The client's own timeout will not do: it keeps for ever what may have been written.
func (p *producer) send(c *call, client *kgo.Client, model kgo.Record) (int64, error) {
	ctx, fail := context.WithCancelCause(c.cmd.Context())
	defer fail(nil)
	var written atomic.Int64
	typed := len(c.args) == 1 && isTerminal(c.cmd.InOrStdin())
	if typed {
		fmt.Fprintln(c.cmd.ErrOrStderr(), "each line is a record; Ctrl-D ends")
	}
	c.progress.follow(func() string {
		if waiting := client.BufferedProduceRecords(); waiting > 0 || !typed {
			return fmt.Sprintf("%d written, %d waiting for acknowledgement", written.Load(), waiting)
		}
		return ""
	})
	var bad error
	for l := range c.input(ctx, p.whole) {
		if len(c.args) == 1 && p.isBlank(l) {
			continue
		}
		r := model
		if bad = cmp.Or(l.err, p.fill(&r, l)); bad != nil {
			break
		}
		late := time.AfterFunc(c.timeout, func() {
			fail(fmt.Errorf("line %d lacks a leader or in-sync replicas to acknowledge it: %w", l.number, context.DeadlineExceeded))
		})
		client.Produce(ctx, &r, func(_ *kgo.Record, err error) {
			late.Stop()
			if err != nil {
				fail(fmt.Errorf("line %d: %w", l.number, err))
			} else {
				written.Add(1)
			}
		})
	}
	err := client.Flush(ctx)
	return written.Load(), cmp.Or(context.Cause(ctx), err, bad)
}

func (p *producer) fill(r *kgo.Record, l line) error {
	r.Value = l.text
	if p.separator != "" {
		var ok bool
		if r.Key, r.Value, ok = bytes.Cut(l.text, []byte(p.separator)); !ok {
			return fmt.Errorf("line %d has no %q after its key: %.40q; add it, or leave out -K", l.number, p.separator, l.text)
		}
	}
	if p.tombstones && len(r.Value) == 0 {
		r.Value = nil
	}
	return nil
}

// isBlank reports whether a line has neither a key nor a value, although -K asks for both.
func (p *producer) isBlank(l line) bool {
	return l.err == nil && p.separator != "" && len(bytes.TrimSpace(l.text)) == 0 && !bytes.Contains(l.text, []byte(p.separator))
}

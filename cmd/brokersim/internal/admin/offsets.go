package admin

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
)

type partition = brokersim.TopicPartition

func (c *call) partitions(topics ...string) (all []partition) {
	for _, name := range topics {
		for p := range len(c.meta.Topics[name].Partitions) {
			all = append(all, partition{Topic: name, Partition: int32(p)})
		}
	}
	return all
}

// A mark is a place in a log that ListOffsets finds.
type mark struct {
	timestamp int64
	isolation int8
}

var logStart, logEnd, lastStable = mark{-2, 0}, mark{-1, 0}, mark{-1, 1}

type offsets map[partition]int64

func (o offsets) cell(p partition) any {
	if at, ok := o[p]; ok {
		return at
	}
	return nil
}

// offsets leaves out the partitions whose leaders do not answer. Unlike kadm it does not wait for those
// that have none: a broken cluster is the one that people want to look at.
func (c *call) offsets(m mark, topics ...string) offsets {
	req := kmsg.NewPtrListOffsetsRequest()
	req.IsolationLevel = m.isolation
	for _, name := range topics {
		t := kmsg.ListOffsetsRequestTopic{Topic: name}
		for _, p := range c.meta.Topics[name].Partitions {
			if p.Leader >= 0 {
				asked := kmsg.NewListOffsetsRequestTopicPartition()
				asked.Partition, asked.Timestamp = p.Partition, m.timestamp
				t.Partitions = append(t.Partitions, asked)
			}
		}
		req.Topics = append(req.Topics, t)
	}
	ctx, cancel := context.WithTimeout(c.ctx, c.timeout/4)
	defer cancel()
	found := offsets{}
	for _, shard := range c.client.RequestSharded(ctx, req) {
		if resp, ok := shard.Resp.(*kmsg.ListOffsetsResponse); ok && shard.Err == nil {
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					if p.ErrorCode == 0 {
						found[partition{Topic: t.Topic, Partition: p.Partition}] = p.Offset
					}
				}
			}
		}
	}
	return found
}

// A position is what --offset and --to say: a distance from a mark, or without a mark an offset.
type position struct {
	from *mark
	n    int64
}

const positions = "start, end, an offset, -N for N before the end, or a time such as 2026-01-31T12:00:00Z"

func parsePosition(flag, typed string) (position, error) {
	switch word(typed) {
	case "start", "beginning", "earliest", "oldest":
		return position{from: &logStart}, nil
	case "end", "latest", "newest":
		return position{from: &logEnd}, nil
	}
	if n, err := strconv.ParseInt(word(typed), 10, 64); err == nil && n < 0 {
		return position{&logEnd, n}, nil
	} else if err == nil {
		return position{n: n}, nil
	}
	if t, err := time.Parse(time.RFC3339, strings.ToUpper(word(typed))); err == nil {
		return position{from: &mark{timestamp: max(t.UnixMilli(), 0)}}, nil
	}
	return position{}, misused("%s %.40q: want %s", flag, typed, positions)
}

// A span is the part of a log from a position on.
type span struct{ start, at, end int64 }

// locate finds a position in each partition. One that is outside the log becomes its nearer end.
func (c *call) locate(pos position, until mark, partitions []partition) (map[partition]span, error) {
	var topics []string
	for _, p := range partitions {
		topics = append(topics, p.Topic)
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	spans, silent := map[partition]span{}, ""
	err := c.until(func() (bool, error) {
		starts, ends := c.offsets(logStart, topics...), c.offsets(until, topics...)
		var marks offsets
		if pos.from != nil {
			marks = c.offsets(*pos.from, topics...)
		}
		for _, p := range partitions {
			if starts.cell(p) == nil || ends.cell(p) == nil || marks != nil && marks.cell(p) == nil {
				silent = cmp.Or(silent, "waiting for a leader of "+p.String())
				c.progress.say(silent)
				return false, c.refresh()
			}
			at := marks[p] + pos.n
			if marks[p] < 0 { // no record is that young
				at = ends[p]
			}
			spans[p] = span{starts[p], min(max(at, starts[p]), ends[p]), ends[p]}
		}
		return true, nil
	})
	return spans, refusal(silent, err, "")
}

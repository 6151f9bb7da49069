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

// An offsetQuery holds the arguments with which ListOffsets finds an offset in a log.
type offsetQuery struct {
	timestamp int64
	isolation int8
}

var logStart, logEnd, lastStable = offsetQuery{-2, 0}, offsetQuery{-1, 0}, offsetQuery{-1, 1}

type offsets map[partition]int64

func (o offsets) cell(p partition) any {
	if at, ok := o[p]; ok {
		return at
	}
	return nil
}

// offsets lists the offsets of the topics, omitting partitions whose leader does not respond. Unlike kadm, it does not
// wait for partitions without a leader, because users most want to inspect a cluster when it is broken.
func (c *call) offsets(m offsetQuery, topics ...string) offsets {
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

// A position is the value of --offset or --to: n relative to the result of a query, or, if from is nil, the offset n.
type position struct {
	from *offsetQuery
	n    int64
}

const positionHelp = "start, end, an offset, -N for N before the end, or a time such as 2026-01-31T12:00:00Z"

func parsePosition(flag, typed string) (position, error) {
	switch normalizeKeyword(typed) {
	case "start", "beginning", "earliest", "oldest":
		return position{from: &logStart}, nil
	case "end", "latest", "newest":
		return position{from: &logEnd}, nil
	}
	if n, err := strconv.ParseInt(normalizeKeyword(typed), 10, 64); err == nil && n < 0 {
		return position{&logEnd, n}, nil
	} else if err == nil {
		return position{n: n}, nil
	}
	if t, err := time.Parse(time.RFC3339, strings.ToUpper(normalizeKeyword(typed))); err == nil {
		return position{from: &offsetQuery{timestamp: max(t.UnixMilli(), 0)}}, nil
	}
	return position{}, usageErrorf("%s %.40q: want %s", flag, typed, positionHelp)
}

// A span holds a partition's start and end offsets, and a position between them.
type span struct{ start, at, end int64 }

// locate resolves a position to an offset in each partition, clamped to the start and end of the log.
func (c *call) locate(pos position, until offsetQuery, partitions []partition) (map[partition]span, error) {
	var topics []string
	for _, p := range partitions {
		topics = append(topics, p.Topic)
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	spans, waitingFor := map[partition]span{}, ""
	err := c.pollUntil(func() (bool, error) {
		starts, ends := c.offsets(logStart, topics...), c.offsets(until, topics...)
		var marks offsets
		if pos.from != nil {
			marks = c.offsets(*pos.from, topics...)
		}
		for _, p := range partitions {
			if starts.cell(p) == nil || ends.cell(p) == nil || marks != nil && marks.cell(p) == nil {
				waitingFor = cmp.Or(waitingFor, "waiting for a leader of "+p.String())
				c.progress.setMessage(waitingFor)
				return false, c.refresh()
			}
			at := marks[p] + pos.n
			if marks[p] < 0 { // all records are older than the timestamp
				at = ends[p]
			}
			spans[p] = span{starts[p], min(max(at, starts[p]), ends[p]), ends[p]}
		}
		return true, nil
	})
	return spans, requestError(waitingFor, err, "")
}

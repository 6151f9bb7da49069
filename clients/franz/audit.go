package franz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

// Audit calls [ReadAll] and reports the records to the history as the topic's complete contents, so that an
// acknowledged record that is missing counts as lost. Call it when the topic's producers are done.
func Audit(tb TB, c Cluster, h *history.Records, id ID, topic string) []*kgo.Record {
	tb.Helper()
	records, audit := ReadAll(tb, c, topic), h.Reader("the audit")
	for _, r := range records {
		audit.Read(topic, r.Partition, r.Offset, id(r))
	}
	audit.Finished(topic)
	return records
}

// ReadAll returns the committed records of a topic up to its present end, by partition and offset. It
// waits for leaders and for open transactions to end, 30 seconds at most.
func ReadAll(tb TB, c Cluster, topic string) []*kgo.Record {
	tb.Helper()
	ctx, cancel := waitContext(tb)
	defer cancel()
	// Keep control records, because the last offset may be a transaction marker.
	cl := Client(tb, c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer cl.Close()
	records, err := readAll(ctx, cl, topic)
	if err != nil {
		tb.Fatalf("read all of %q: %v", topic, err)
	}
	return records
}

var errNoTopic = errors.New("there is no such topic")

func readAll(ctx context.Context, cl *kgo.Client, topic string) (records []*kgo.Record, err error) {
	ends, err := endOffsets(ctx, cl, topic)
	for ; err != nil; ends, err = endOffsets(ctx, cl, topic) {
		if errors.Is(err, errNoTopic) {
			return nil, err
		}
		if clock.Sleep(ctx, retryBackoff) != nil {
			return nil, fmt.Errorf("%w: not every partition has a leader that responds: %w", context.Cause(ctx), err)
		}
	}
	for len(ends) > 0 {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%w before the end of partitions %v; is a transaction open there?", context.Cause(ctx), slices.Sorted(maps.Keys(ends)))
		}
		for _, r := range cl.PollFetches(ctx).Records() {
			if r.Offset < ends[r.Partition] && !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		}
	}
	slices.SortStableFunc(records, func(a, b *kgo.Record) int { return cmp.Compare(a.Partition, b.Partition) })
	return records, nil
}

// endOffsets returns the high watermarks of the partitions that are not empty.
func endOffsets(ctx context.Context, cl *kgo.Client, topic string) (map[int32]int64, error) {
	const latest, earliest = -1, -2
	t, err := topicMetadata(ctx, cl, topic)
	if err != nil {
		return nil, err
	}
	ends, err := listOffsets(ctx, cl, t, latest)
	if err != nil {
		return nil, err
	}
	starts, err := listOffsets(ctx, cl, t, earliest)
	maps.DeleteFunc(ends, func(p int32, end int64) bool { return starts[p] >= end })
	return ends, err
}

func topicMetadata(ctx context.Context, cl *kgo.Client, topic string) (*kmsg.MetadataResponseTopic, error) {
	all, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, cl)
	if err != nil {
		return nil, err
	}
	var others []string
	for _, t := range all.Topics {
		if *t.Topic == topic {
			return &t, kerr.ErrorForCode(t.ErrorCode)
		}
		others = append(others, *t.Topic)
	}
	return nil, fmt.Errorf("%w%s", errNoTopic, nearest.Hint(topic, others))
}

func listOffsets(ctx context.Context, cl *kgo.Client, t *kmsg.MetadataResponseTopic, at int64) (map[int32]int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: *t.Topic}}
	for _, p := range t.Partitions {
		reqPartition := kmsg.NewListOffsetsRequestTopicPartition()
		reqPartition.Partition, reqPartition.Timestamp = p.Partition, at
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, reqPartition)
	}
	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return nil, err
	}
	offsets := map[int32]int64{}
	for _, respTopic := range resp.Topics {
		for _, p := range respTopic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			offsets[p.Partition] = p.Offset
		}
	}
	return offsets, nil
}

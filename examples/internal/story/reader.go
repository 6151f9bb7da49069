package story

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// A Reader consumes the topic from its beginning and records every order that it
// sees in the ledger.
type Reader struct {
	client *kgo.Client
	ledger *Ledger

	stop context.CancelFunc
	wg   sync.WaitGroup
}

// NewReader returns a reader that reads in one goroutine until Close.
func NewReader(c *brokersim.Cluster, ledger *Ledger) (*Reader, error) {
	client, err := NewClient(c, kgo.ClientID("reader"), kgo.ConsumeTopics(Topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &Reader{client: client, ledger: ledger, stop: cancel}
	r.wg.Go(func() {
		for ctx.Err() == nil {
			r.client.PollFetches(ctx).EachRecord(r.record)
		}
	})
	return r, nil
}

func (r *Reader) record(rec *kgo.Record) { r.ledger.Read(string(rec.Key), rec.Partition, rec.Offset) }

// Close stops reading.
func (r *Reader) Close() {
	r.stop()
	r.wg.Wait()
	r.client.Close()
}

// ReadAll reads the topic from its beginning to where its partitions end now,
// enters everything into the ledger, and finishes the ledger.
func ReadAll(ctx context.Context, c *brokersim.Cluster, ledger *Ledger) error {
	client, err := NewClient(c, kgo.ClientID("read-back"), kgo.ConsumeTopics(Topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer client.Close()
	ends, err := listEnds(ctx, kadm.NewClient(client))
	if err != nil {
		return fmt.Errorf("asking where %s ends: %w", Topic, err)
	}
	left := map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			left[o.Partition] = o.Offset
		}
	})
	for len(left) > 0 {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("reading %s back: %w; still to read up to: %v", Topic, ctx.Err(), left)
		}
		fetches.EachRecord(func(rec *kgo.Record) {
			ledger.Read(string(rec.Key), rec.Partition, rec.Offset)
			if rec.Offset+1 >= left[rec.Partition] {
				delete(left, rec.Partition)
			}
		})
	}
	ledger.Finish(c)
	return nil
}

// listEnds returns the end offsets of the topic's partitions. It retries retriable errors, which occur while
// the client or a broker does not know the new leader yet.
func listEnds(ctx context.Context, admin *kadm.Client) (kadm.ListedOffsets, error) {
	for {
		ends, err := admin.ListEndOffsets(ctx, Topic)
		if err = errors.Join(err, ends.Error()); err == nil || !kerr.IsRetriable(err) {
			return ends, err
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return nil, err
		}
	}
}

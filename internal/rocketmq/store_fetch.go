package rocketmq

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/wire"
)

const (
	// maxFetchWait limits the wait of one fetch, so that the gateway notices a leader that has fallen silent.
	maxFetchWait    = 2 * time.Second
	maxIdleFetchers = 64
	readCommitted   = 1

	// The special timestamps of ListOffsets.
	latest   = -1
	earliest = -2
)

// fetchers is a pool of connections for reading. A broker serves the requests of a connection in turn, so each fetch
// that waits needs a connection of its own. These connections are in memory, and use no file descriptor.
type fetchers struct {
	dial func(ctx context.Context, addr string) (net.Conn, error)

	mu   sync.Mutex
	idle []fetcher // the most recently used one is last
}

type fetcher struct {
	addr   string
	client *wire.Client
}

func (fs *fetchers) do(ctx context.Context, addr string, req kmsg.Request) (kmsg.Response, error) {
	f := fs.take(addr)
	resp, err := f.client.Do(ctx, req)
	if err != nil {
		f.client.Close()
		return nil, err
	}
	var surplus *wire.Client
	fs.mu.Lock()
	if fs.idle = append(fs.idle, f); len(fs.idle) > maxIdleFetchers {
		surplus = fs.idle[0].client
		fs.idle = slices.Delete(fs.idle, 0, 1)
	}
	fs.mu.Unlock()
	if surplus != nil {
		surplus.Close()
	}
	return resp, nil
}

func (fs *fetchers) take(addr string) fetcher {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for i, f := range slices.Backward(fs.idle) {
		if f.addr == addr {
			fs.idle = slices.Delete(fs.idle, i, i+1)
			return f
		}
	}
	dial := func(ctx context.Context) (net.Conn, error) { return fs.dial(ctx, addr) }
	return fetcher{addr, wire.NewClient(wire.ClientConfig{ClientID: clientID, Dial: dial})}
}

func (fs *fetchers) close() {
	for _, f := range fs.idle {
		f.client.Close()
	}
}

// atLeader calls attempt with the address of a queue's leader, and again with fresh metadata after a retriable error.
// Each attempt has brokerTimeout in addition to wait.
func (s *store) atLeader(ctx context.Context, q queue, wait time.Duration, attempt func(context.Context, *topicInfo) error) error {
	stale := false
	return retry(ctx, func() error {
		if stale {
			if _, err := s.refresh(ctx, q.topic); err != nil {
				return err
			}
		}
		stale = true
		info, err := s.queue(ctx, q)
		if err != nil {
			return err
		}
		if info.leaders[q.id] == "" {
			return fmt.Errorf("%s-%d: %w", kafkaName(q.topic), q.id, errNoLeader)
		}
		ctx, cancel := context.WithTimeout(ctx, wait+brokerTimeout)
		defer cancel()
		return attempt(ctx, info)
	})
}

// fetched is the result of a fetch.
type fetched struct {
	topic      *topicInfo
	records    []*kgo.Record // committed ones
	next       int64         // the offset after the records, and after any markers and aborted records that follow them
	start, end int64         // the log start offset and the last stable offset
}

// fetch reads about maxBytes from offset on. It waits up to wait, or maxFetchWait, for the first record.
func (s *store) fetch(ctx context.Context, q queue, offset int64, maxBytes int32, wait time.Duration) (f fetched, err error) {
	wait = min(max(wait, 0), maxFetchWait)
	err = s.atLeader(ctx, q, wait, func(ctx context.Context, info *topicInfo) (err error) {
		f, err = s.fetchFrom(ctx, info, q, offset, maxBytes, wait)
		return err
	})
	return f, err
}

// fetchFrom is one attempt of fetch.
func (s *store) fetchFrom(ctx context.Context, info *topicInfo, q queue, offset int64, maxBytes int32, wait time.Duration) (fetched, error) {
	raw, err := s.fetchBatches(ctx, info, q, offset, maxBytes, wait)
	if err != nil {
		return fetched{}, err
	}
	opts := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadCommitted(), Topic: kafkaName(q.topic), Partition: q.id}
	part, next := kgo.ProcessFetchPartition(opts, raw, new(decompressor), nil)
	return fetched{info, part.Records, next, part.LogStartOffset, part.LastStableOffset}, part.Err
}

func (s *store) fetchBatches(ctx context.Context, info *topicInfo, q queue, offset int64, maxBytes int32, wait time.Duration) (*kmsg.FetchResponseTopicPartition, error) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = q.id, offset, maxBytes
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.IsolationLevel, req.SessionEpoch = 13, readCommitted, -1
	req.MinBytes, req.MaxBytes, req.MaxWaitMillis = 1, maxBytes, int32((wait+time.Millisecond-1)/time.Millisecond)
	req.Topics = []kmsg.FetchRequestTopic{{TopicID: info.id, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	raw, err := s.fetchers.do(ctx, info.leaders[q.id], req)
	if err != nil {
		return nil, err
	}
	resp := raw.(*kmsg.FetchResponse)
	if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return nil, errors.Join(errors.New("the fetch response is empty"), kerr.ErrorForCode(resp.ErrorCode))
	}
	part := &resp.Topics[0].Partitions[0]
	return part, kerr.ErrorForCode(part.ErrorCode)
}

// A position is an offset in a queue.
type position struct {
	queue
	offset int64
}

// awaitRecords waits until a queue has records at offset, or until wait has passed. It may return early. The callers
// that wait at the same position share one fetch.
func (s *store) awaitRecords(ctx context.Context, q queue, offset int64, wait time.Duration) {
	at := position{q, offset}
	s.mu.Lock()
	done, shared := s.awaited[at]
	if !shared {
		done = make(chan struct{})
		s.awaited[at] = done
	}
	s.mu.Unlock()
	if shared {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		select {
		case <-done:
		case <-timer.C:
		case <-ctx.Done():
		}
		return
	}
	wait = min(max(wait, 0), maxFetchWait)
	_ = s.atLeader(ctx, q, wait, func(ctx context.Context, info *topicInfo) error {
		if _, err := s.fetchBatches(ctx, info, q, offset, 1, wait); err != nil {
			clock.Sleep(ctx, retryBackoff)
		}
		return nil // the caller's next fetch retries, or reports the error
	})
	s.mu.Lock()
	delete(s.awaited, at)
	s.mu.Unlock()
	close(done)
}

// A decompressor serves one goroutine. Unlike kgo's own it has no finalizer, which would crash a test in virtual time.
type decompressor struct{ codec.Decoder }

func (d *decompressor) Decompress(src []byte, with kgo.CompressionCodecType) ([]byte, error) {
	out, err := d.Decoder.Decompress(codec.Type(with), src)
	return bytes.Clone(out), err // the decoder reuses its buffer
}

// offsetAt returns the offset of the first committed record at or after a time in Unix milliseconds, which may also be
// earliest or latest. If there is no such record, it returns the last stable offset.
func (s *store) offsetAt(ctx context.Context, q queue, timestamp int64) (offset int64, err error) {
	err = s.atLeader(ctx, q, 0, func(ctx context.Context, info *topicInfo) error {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = q.id, timestamp
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version, req.ReplicaID, req.IsolationLevel = 6, -1, readCommitted
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: kafkaName(q.topic), Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
		resp, err := s.fetchers.do(ctx, info.leaders[q.id], req)
		if err != nil {
			return err
		}
		topics := resp.(*kmsg.ListOffsetsResponse).Topics
		if len(topics) == 0 || len(topics[0].Partitions) == 0 {
			return errors.New("the ListOffsets response is empty")
		}
		offset = topics[0].Partitions[0].Offset
		return kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
	})
	if err == nil && offset < 0 && timestamp >= 0 {
		return s.offsetAt(ctx, q, latest)
	}
	return offset, err
}

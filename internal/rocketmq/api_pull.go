package rocketmq

// The requests that read messages and offsets.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// The bits of a pull's field sysFlag.
const (
	pullCommits      = 1
	pullWaits        = 2
	pullSubscription = 4
)

const (
	maxPullWait = time.Minute
	// maxPullBytes is the size at which a pull response takes no further message, as in RocketMQ.
	maxPullBytes = 262_144
)

// A pull is a request for the messages of a queue.
type pull struct {
	group  string
	queue  queue
	offset int64
	count  int
	filter tagFilter
}

func (c *conn) pull(ctx context.Context, r *request) (*remoting.Frame, error) {
	p := pull{group: r.group("consumerGroup"), queue: r.queue(), offset: r.number("queueOffset", 64), count: int(max(r.number("maxMsgNums", 32), 1))}
	flags, version := r.number("sysFlag", 32), r.numberOr("subVersion", 64, 0)
	commitOffset, waitMillis := r.numberOr("commitOffset", 64, -1), r.numberOr("suspendTimeoutMillis", 64, 0)
	sub := subscription{kind: r.Fields["expressionType"], expression: r.Fields["subscription"]}
	if flags&pullSubscription == 0 && (sub.kind == "" || sub.kind == "TAG") {
		c.g.mu.Lock()
		sub = c.g.members.subscription(c.id, p.group, p.queue.topic, version)
		c.g.mu.Unlock()
	}
	var err error
	p.filter, err = parseFilter(sub.kind, sub.expression)
	if r.fail(err); r.err != nil {
		return nil, r.err
	}
	if _, err := c.g.store.queue(ctx, p.queue); err != nil {
		return nil, err
	}
	if flags&pullCommits != 0 && commitOffset >= 0 {
		if _, err := c.g.offsets.commit(p.group, p.queue, commitOffset); err != nil {
			return nil, err
		}
	}
	var wait time.Duration
	if flags&pullWaits != 0 {
		wait = time.Duration(min(max(waitMillis, 0), maxPullWait.Milliseconds())) * time.Millisecond
	}
	return c.awaitMessages(r, p, wait)
}

// awaitMessages fetches until there is something to report, or wait has passed. It holds no messages while it waits.
func (c *conn) awaitMessages(r *request, p pull, wait time.Duration) (*remoting.Frame, error) {
	deadline := time.Now().Add(wait)
	ctx, cancel := context.WithTimeout(c.open, wait+requestTimeout)
	defer cancel()
	for {
		f, err := c.fetch(ctx, p)
		if errors.Is(err, kerr.OffsetOutOfRange) {
			return c.offsetMoved(ctx, p)
		} else if err != nil {
			return nil, err
		}
		if len(f.records) > 0 {
			r.written = func() { <-c.deliveries }
			return c.deliver(p, f), nil
		}
		skipped := f.next > p.offset // the fetch had only markers and aborted records
		if p.offset = f.next; !time.Now().Before(deadline) {
			if skipped && f.next < f.end {
				return pullResponse(remoting.NothingMatched, f.next, f.start, f.end), nil
			}
			return pullResponse(remoting.NothingNew, f.next, f.start, f.end), nil
		}
		c.g.store.awaitRecords(ctx, p.queue, p.offset, time.Until(deadline))
	}
}

// fetch reads for a pull without waiting. If it returns records, the caller has a slot of c.deliveries. A pull has no
// slot while its queue has no leader, so that it does not delay the other queues.
func (c *conn) fetch(ctx context.Context, p pull) (f fetched, err error) {
	maxBytes := int32(min(max(p.count, 16), maxPullBytes>>10)) << 10
	err = c.g.store.atLeader(ctx, p.queue, 0, func(ctx context.Context, info *topicInfo) (err error) {
		select {
		case c.deliveries <- struct{}{}:
		case <-ctx.Done():
			return errors.New("the client has not read the responses to its earlier pulls")
		}
		if f, err = c.g.store.fetchFrom(ctx, info, p.queue, p.offset, maxBytes, 0); err != nil || len(f.records) == 0 {
			<-c.deliveries
		}
		return err
	})
	return f, err
}

// deliver returns the fetched messages that the consumer wants.
func (c *conn) deliver(p pull, f fetched) *remoting.Frame {
	var body []byte
	next, count := f.next, 0
	for i, r := range f.records {
		if count == p.count || count > 0 && len(body)+len(r.Value) > maxPullBytes {
			next = r.Offset
			break
		}
		if m := f.message(i, p.queue, p.group); p.filter.matches(m.Properties[tagsProperty]) {
			body = m.Append(body, c.host)
			count++
		}
	}
	resp := pullResponse(remoting.Success, next, f.start, f.end)
	if resp.Body = body; count == 0 {
		resp.Code = remoting.NothingMatched
	}
	return resp
}

// message returns the fetched record i as a consumer of the group gets it. A record without an id gets one that is
// unique in the cluster; clients would derive one from the physical offset, which is the same in other topics.
func (f fetched) message(i int, q queue, group string) remoting.Message {
	m := toMessage(f.records[i], q)
	m.Physical = physicalOffset(q, m.Offset, group)
	if m.Properties[idProperty] == "" {
		m.Properties[idProperty] = fmt.Sprintf("%X%016X", f.topicID[8:], m.Physical&^retryBit)
	}
	return m
}

// offsetMoved sends a consumer whose offset is outside the queue to the nearer end.
func (c *conn) offsetMoved(ctx context.Context, p pull) (*remoting.Frame, error) {
	start, err := c.g.store.offsetAt(ctx, p.queue, earliest)
	if err != nil {
		return nil, err
	}
	end, err := c.g.store.offsetAt(ctx, p.queue, latest)
	if err != nil {
		return nil, err
	}
	return pullResponse(remoting.OffsetMoved, min(max(p.offset, start), end), start, end), nil
}

func pullResponse(code int32, next, start, end int64) *remoting.Frame {
	return &remoting.Frame{Code: code, Fields: remoting.Fields{
		"nextBeginOffset": decimal(next), "minOffset": decimal(start), "maxOffset": decimal(end), "suggestWhichBrokerId": "0",
	}}
}

// queryOffset returns a group's committed offset. As in RocketMQ, a group without one starts at 0 as long as the queue
// does, whatever the consumer is configured to do.
func (c *conn) queryOffset(ctx context.Context, r *request) (*remoting.Frame, error) {
	group, q := r.group("consumerGroup"), r.queue()
	if r.err != nil {
		return nil, r.err
	}
	offset, err := c.g.offsets.committed(ctx, group, q)
	if err == nil && offset < 0 {
		offset, err = c.g.store.offsetAt(ctx, q, earliest)
		if err == nil && (offset > 0 || r.Fields["setZeroIfNotFound"] == "false") {
			return &remoting.Frame{Code: remoting.NotFound, Remark: "the group has not committed an offset for this queue"}, nil
		}
	}
	return offsetResponse(offset), err
}

func (c *conn) commitOffset(ctx context.Context, r *request) error {
	group, q, offset := r.group("consumerGroup"), r.queue(), r.number("commitOffset", 64)
	if r.err != nil || offset < 0 { // clients commit -1 for a queue that they have not read yet
		return r.err
	}
	if _, err := c.g.store.queue(ctx, q); err != nil {
		return err
	}
	commit, err := c.g.offsets.commit(group, q, offset)
	if err != nil {
		return err
	}
	select {
	case <-commit.done:
		return commit.err
	case <-ctx.Done():
		return fmt.Errorf("the group coordinator has not confirmed the commit: %w", ctx.Err())
	}
}

func (c *conn) findOffset(ctx context.Context, r *request) (*remoting.Frame, error) {
	q, timestamp := r.queue(), int64(latest)
	switch r.Code {
	case remoting.MinOffset:
		timestamp = earliest
	case remoting.OffsetForTime:
		timestamp = max(r.number("timestamp", 64), 0)
	}
	if r.err != nil {
		return nil, r.err
	}
	offset, err := c.g.store.offsetAt(ctx, q, timestamp)
	return offsetResponse(offset), err
}

func offsetResponse(offset int64) *remoting.Frame {
	return &remoting.Frame{Fields: remoting.Fields{"offset": decimal(offset)}}
}

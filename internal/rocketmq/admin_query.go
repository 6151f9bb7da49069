package rocketmq

// The query for messages by key.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// These limit the messages that a query returns, as in RocketMQ.
const (
	maxFound     = 64
	maxFoundByID = 32 // whatever the request asks for
)

// queryByKey finds the newest messages with a key, or with their producer's id. There is no index, so it reads the topic.
func (c *conn) queryByKey(ctx context.Context, r *request) (*remoting.Frame, error) {
	found := newestMessages{limit: int(min(r.numberOr("maxNum", 32, maxFound), maxFound))}
	if r.flagOr("_UNIQUE_KEY_QUERY", false) {
		found.limit = maxFoundByID
	}
	begin, end := r.numberOr("beginTimestamp", 64, 0), r.numberOr("endTimestamp", 64, math.MaxInt64)
	topic, t, err := c.currentTopic(ctx, r)
	if err != nil {
		return nil, err
	}
	for _, q := range queuesOf(topic, max(t.ReadQueues, t.WriteQueues)) {
		err := c.g.store.scan(ctx, q, begin, func(m remoting.Message) bool {
			if m.Stored >= begin && m.Stored <= end && hasKey(m, r.Fields["key"]) {
				found.add(encodedMessage{m.Stored, appendForClient(nil, m, c.host)})
			}
			return true
		})
		if errors.Is(ctx.Err(), context.DeadlineExceeded) { // Java's client shows no error, so this needs an event
			why := fmt.Sprintf("the topic could not be read within %v; give the query a later start time", adminTimeout)
			return nil, &rejection{remoting.SystemError, "a query by key in RocketMQ topic " + topic, why}
		} else if err != nil {
			return nil, err
		}
	}
	resp := &remoting.Frame{Fields: remoting.Fields{
		"indexLastUpdateTimestamp": decimal(time.Now().UnixMilli()), "indexLastUpdatePhyoffset": "0",
	}}
	for _, m := range found.messages {
		resp.Body = append(resp.Body, m.bytes...)
	}
	if resp.Body == nil {
		resp.Code, resp.Remark = remoting.NotFound, "no message in that time has the key"
	}
	return resp, nil
}

func hasKey(m remoting.Message, key string) bool {
	return m.Properties[idProperty] == key || slices.Contains(strings.Fields(m.Properties[keysProperty]), key)
}

// newestMessages keeps the newest of the messages that it is given: at most limit, and as many as fit into a response.
type newestMessages struct {
	limit    int
	messages []encodedMessage // the oldest is first
	size     int
}

type encodedMessage struct {
	stored int64
	bytes  []byte
}

func (n *newestMessages) add(m encodedMessage) {
	at := len(n.messages)
	for at > 0 && n.messages[at-1].stored > m.stored {
		at--
	}
	n.messages = slices.Insert(n.messages, at, m)
	n.size += len(m.bytes)
	for len(n.messages) > 0 {
		withoutOldest := n.size - len(n.messages[0].bytes)
		if len(n.messages) <= n.limit && withoutOldest < remoting.MaxBodyBytes {
			return
		}
		n.messages, n.size = slices.Delete(n.messages, 0, 1), withoutOldest
	}
}

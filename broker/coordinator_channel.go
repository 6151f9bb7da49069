package broker

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A coordinatorChannel carries requests to the active coordinator, whichever node that is. It has
// one connection to each node, made when it is first needed, and starts no goroutine but those of
// wire.Client. Do may be called concurrently.
type coordinatorChannel struct {
	nodes    *coordinatorTracker
	timeout  time.Duration // how long one node may take to respond; for 0, see deliver
	passGate func() error  // blocks while the broker is paused

	serial  bool           // see newHeartbeatChannel
	lease   *lease         // notified when no coordinator is active; nil except on the heartbeat channel
	clients []*wire.Client // one for each node

	mu  sync.Mutex
	rng *rand.Rand
}

func newCoordinatorChannel(cfg Config, q *coordinatorTracker, purpose uint64, limit time.Duration) *coordinatorChannel {
	return (&coordinatorChannel{nodes: q, timeout: limit}).connect(cfg, purpose)
}

// newHeartbeatChannel returns a channel for use by a single goroutine, which reads the responses itself. The
// responses must not have byte-slice fields. A request in flight is ended by Close, not by its context.
func newHeartbeatChannel(cfg Config, q *coordinatorTracker, l *lease, purpose uint64, limit time.Duration) *coordinatorChannel {
	return (&coordinatorChannel{nodes: q, timeout: limit, serial: true, lease: l}).connect(cfg, purpose)
}

func (c *coordinatorChannel) connect(cfg Config, purpose uint64) *coordinatorChannel {
	c.passGate, c.rng = cfg.Gate.Pass, rand.New(rand.NewPCG(cfg.Seed, purpose))
	for _, addr := range c.nodes.addrs {
		c.clients = append(c.clients, wire.NewClient(wire.ClientConfig{
			ClientID: event.BrokerNode(cfg.ID), OneAtATime: c.serial,
			Dial: func(ctx context.Context) (net.Conn, error) { return cfg.Dial(ctx, "tcp", addr) },
		}))
	}
	return c
}

// Do sends req to the active coordinator and returns its response. If a node is not active, refuses or resets the
// connection, or times out, Do tries the next node, and backs off briefly once all were tried. It gives up only when
// ctx ends; the error then includes the last failure. A request may have been executed even if no response arrived,
// and may be sent more than once. A forwardedRequest still takes effect only once.
func (c *coordinatorChannel) Do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if f, ok := req.(forwardedRequest); ok {
		origin, release, err := c.nodes.slots.take(ctx)
		if err != nil {
			return nil, noCoordinatorError(err, nil)
		}
		defer release()
		wire.PutOrigin(f.EnvelopeRequest, origin)
		return c.deliver(ctx, f.EnvelopeRequest, 0)
	}
	return c.deliver(ctx, req, c.timeout)
}

// deliver sends req until the active coordinator responds. nodeTimeout is how long one node may take. If it is 0,
// deliver waits for a node until another node is found to be active, or until the node times out on another channel,
// such as the heartbeat channel.
func (c *coordinatorChannel) deliver(ctx context.Context, req kmsg.Request, nodeTimeout time.Duration) (kmsg.Response, error) {
	var last error
	for {
		tried := make([]bool, len(c.nodes.addrs))
		began, gone, standby := time.Now(), 0, 0
		for {
			node, probation, ok := c.nodes.next(tried, time.Now())
			if !ok {
				break
			}
			tried[node] = true
			limit := nodeTimeout
			if probation {
				limit /= 8 // a node that timed out recently must not delay the others for long
			}
			resp, err := c.tryNode(ctx, node, req, limit)
			if err == nil {
				c.nodes.markActive(node)
				return resp, nil
			}
			if ctx.Err() != nil {
				break
			}
			last = err
			switch {
			case errors.Is(err, syscall.ECONNREFUSED):
				gone++
			case errors.Is(err, metadata.ErrNotController):
				standby++
			}
		}
		// No coordinator is active if every node is dead or a standby, or if a majority is dead. Otherwise a node
		// that did not respond may be active.
		if c.lease != nil && (gone+standby == len(tried) || 2*gone > len(tried)) {
			c.lease.noActiveCoordinator(began, time.Now())
		}
		if err := c.backOff(ctx); err != nil {
			return nil, noCoordinatorError(err, last)
		}
	}
}

// noCoordinatorError returns the error of a request that found no active coordinator.
func noCoordinatorError(ended, last error) error {
	if last == nil {
		return fmt.Errorf("%w: no coordinator node responded: %w", metadata.ErrBrokerNotAvailable, ended)
	}
	return fmt.Errorf("%w: no coordinator node responded: %w; last error: %w", metadata.ErrBrokerNotAvailable, ended, last)
}

// tryNode sends req to one node. It returns early when another node turns out to be active, since this node's
// response would then be ignored.
func (c *coordinatorChannel) tryNode(ctx context.Context, node int, req kmsg.Request, limit time.Duration) (kmsg.Response, error) {
	resp, err := c.sendToNode(ctx, node, req, limit, c.nodes.term(node))
	if err != nil {
		return nil, err
	}
	if err := wire.Err(topLevelErrorCode(resp)); errors.Is(err, metadata.ErrNotController) {
		return nil, fmt.Errorf("%s: %w", c.nodes.addrs[node], err)
	}
	return resp, nil
}

// sendToNode sends req to one node and waits for the response, until limit has passed or term ends. A limit of 0
// means no time limit.
func (c *coordinatorChannel) sendToNode(ctx context.Context, node int, req kmsg.Request, limit time.Duration, term context.Context) (kmsg.Response, error) {
	client := c.clients[node]
	resp, err := c.exchange(ctx, client, req, limit, term)
	switch {
	case err == nil:
		return resp, nil
	case ctx.Err() == nil && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)):
		// The node may have died without closing the connection. Reconnecting detects that.
		c.nodes.markUnresponsive(node, time.Now().Add(2*c.timeout))
		client.Disconnect()
	}
	return nil, fmt.Errorf("%s: %w", c.nodes.addrs[node], err)
}

func (c *coordinatorChannel) exchange(ctx context.Context, client *wire.Client, req kmsg.Request, limit time.Duration, term context.Context) (kmsg.Response, error) {
	if c.serial {
		return client.DoWithin(term, req, limit-limit/9)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	if limit > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(ctx, limit)
		defer stop()
	}
	return client.Do(ctx, req)
}

// backOff pauses after every node was tried: long enough not to spin while there is no active
// coordinator, but short compared with an election.
func (c *coordinatorChannel) backOff(ctx context.Context) error {
	c.mu.Lock()
	pause := 20*time.Millisecond + time.Duration(c.rng.Int64N(int64(20*time.Millisecond)))
	c.mu.Unlock()
	if err := clock.Sleep(ctx, pause); err != nil {
		return err
	}
	return c.passGate()
}

// Close ends the requests that are in flight and waits for the clients' goroutines.
func (c *coordinatorChannel) Close() {
	for _, client := range c.clients {
		client.Close()
	}
}

// topLevelErrorCode returns the top-level error code of a response from the coordinator.
func topLevelErrorCode(resp kmsg.Response) int16 {
	switch r := resp.(type) {
	case *kmsg.BrokerRegistrationResponse:
		return r.ErrorCode
	case *kmsg.BrokerHeartbeatResponse:
		return r.ErrorCode
	case *kmsg.AlterPartitionResponse:
		return r.ErrorCode
	case *kmsg.AllocateProducerIDsResponse:
		return r.ErrorCode
	case *kmsg.EnvelopeResponse:
		return r.ErrorCode
	case *kmsg.FetchResponse:
		return r.ErrorCode
	case *kmsg.FetchSnapshotResponse:
		return r.ErrorCode
	}
	return 0
}

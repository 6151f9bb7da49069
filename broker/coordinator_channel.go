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
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A coordinatorChannel carries requests to the active coordinator, whichever node that is. It has
// one connection to each node, made when it is first needed, and starts no goroutine but those of
// wire.Client. Do may be called concurrently.
type coordinatorChannel struct {
	nodes *coordinators
	limit time.Duration // how long one node may take to answer; 0: see deliver
	pass  func() error  // the gate

	serial  bool           // see newSessionChannel
	lease   *lease         // is told of vacancies; nil except for the session's channel
	clients []*wire.Client // one for each node

	mu  sync.Mutex
	rng *rand.Rand
}

func newCoordinatorChannel(cfg Config, q *coordinators, purpose uint64, limit time.Duration) *coordinatorChannel {
	return (&coordinatorChannel{nodes: q, limit: limit}).connect(cfg, purpose)
}

// newSessionChannel returns a channel for one goroutine, whose answers have no fields of bytes. It reads them
// itself, and a request that is under way ends with Close, not with its context.
func newSessionChannel(cfg Config, q *coordinators, l *lease, purpose uint64, limit time.Duration) *coordinatorChannel {
	return (&coordinatorChannel{nodes: q, limit: limit, serial: true, lease: l}).connect(cfg, purpose)
}

func (c *coordinatorChannel) connect(cfg Config, purpose uint64) *coordinatorChannel {
	c.pass, c.rng = cfg.Gate.Pass, rand.New(rand.NewPCG(cfg.Seed, purpose))
	for _, addr := range c.nodes.addrs {
		c.clients = append(c.clients, wire.NewClient(wire.ClientConfig{
			ClientID: event.BrokerNode(cfg.ID), OneAtATime: c.serial,
			Dial: func(ctx context.Context) (net.Conn, error) { return cfg.Dial(ctx, "tcp", addr) },
		}))
	}
	return c
}

// Do sends req to the active coordinator and returns its answer. If a node is not active, refuses
// or resets the connection, or keeps silent, Do tries the next one, and pauses briefly once all
// were tried. It gives up only when ctx ends; the error then includes the last failure. A request
// may have been carried out even if no answer came, and may be sent more than once. A
// forwardedRequest has its effect once all the same.
func (c *coordinatorChannel) Do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if f, ok := req.(forwardedRequest); ok {
		origin, giveBack, err := c.nodes.lanes.take(ctx)
		if err != nil {
			return nil, unreachable(err, nil)
		}
		defer giveBack()
		wire.PutOrigin(f.EnvelopeRequest, origin)
		return c.deliver(ctx, f.EnvelopeRequest, 0)
	}
	return c.deliver(ctx, req, c.limit)
}

// deliver sends req until the active coordinator has answered. patience is how long one node may
// take. If it is 0, the node may take until another one is active, or until it keeps silent on a
// channel that is less patient, such as that of the heartbeats.
func (c *coordinatorChannel) deliver(ctx context.Context, req kmsg.Request, patience time.Duration) (kmsg.Response, error) {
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
			limit := patience
			if probation {
				limit /= 8 // it is tried, but must not hold up the others for long
			}
			resp, err := c.try(ctx, node, req, limit)
			if err == nil {
				c.nodes.answered(node)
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
		// A silent node may be active, unless a majority is gone.
		if c.lease != nil && (gone+standby == len(tried) || 2*gone > len(tried)) {
			c.lease.vacant(began, time.Now())
		}
		if err := c.backOff(ctx); err != nil {
			return nil, unreachable(err, last)
		}
	}
}

// unreachable returns the error of a request that found no active coordinator.
func unreachable(ended, last error) error {
	if last == nil {
		return fmt.Errorf("%w: no coordinator answered: %w", metadata.ErrBrokerNotAvailable, ended)
	}
	return fmt.Errorf("%w: no coordinator answered: %w; the last one: %w", metadata.ErrBrokerNotAvailable, ended, last)
}

// try sends req to one node. It ends early when another node turns out to be active, since the
// answer of this one would not count then.
func (c *coordinatorChannel) try(ctx context.Context, node int, req kmsg.Request, limit time.Duration) (kmsg.Response, error) {
	resp, err := c.ask(ctx, node, req, limit, c.nodes.era(node))
	if err != nil {
		return nil, err
	}
	if err := wire.Err(topCode(resp)); errors.Is(err, metadata.ErrNotController) {
		return nil, fmt.Errorf("%s: %w", c.nodes.addrs[node], err)
	}
	return resp, nil
}

// ask sends req to one node and waits for the answer, until limit has passed (if it is not 0) or
// era ends.
func (c *coordinatorChannel) ask(ctx context.Context, node int, req kmsg.Request, limit time.Duration, era context.Context) (kmsg.Response, error) {
	client := c.clients[node]
	resp, err := c.exchange(ctx, client, req, limit, era)
	switch {
	case err == nil:
		return resp, nil
	case ctx.Err() == nil && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)):
		// The peer may be gone without having closed the connection: a new one would tell.
		c.nodes.unanswered(node, time.Now().Add(2*c.limit))
		client.Disconnect()
	}
	return nil, fmt.Errorf("%s: %w", c.nodes.addrs[node], err)
}

func (c *coordinatorChannel) exchange(ctx context.Context, client *wire.Client, req kmsg.Request, limit time.Duration, era context.Context) (kmsg.Response, error) {
	if c.serial {
		return client.DoWithin(era, req, limit-limit/9)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(era, cancel)()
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
	return c.pass()
}

// Close ends the requests that are under way and joins the clients' goroutines.
func (c *coordinatorChannel) Close() {
	for _, client := range c.clients {
		client.Close()
	}
}

// topCode returns the error code for the whole of an answer of the coordinator.
func topCode(resp kmsg.Response) int16 {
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

package admin

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkTimeout is the time after which the check of a silent broker begins again, on a new connection.
const checkTimeout = 10 * time.Second

var errSilent = errors.New("the broker does not respond")

// A checkingDialer connects only to brokers that have reacted to a request. The cluster advertises a broker that is paused
// or powered off until its session expires, and each request to it would cost the client most of --timeout. If the dial
// fails instead, the client asks another broker. The check goes on, so a broker that is only slow is used later.
type checkingDialer struct {
	dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	seed     string // has responded already
	clientID string
	wait     time.Duration // how long dials wait for a check, from its start

	ctx     context.Context // ends the checks
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	checks map[string]brokerCheck // by address
}

type brokerCheck struct {
	began time.Time
	done  chan struct{}
}

func (c *call) newCheckingDialer(seed string, dial func(context.Context, string, string) (net.Conn, error)) *checkingDialer {
	d := &checkingDialer{dial: dial, seed: seed, clientID: c.clientID(), checks: map[string]brokerCheck{}}
	d.wait = min(c.timeout/8, checkTimeout)
	d.ctx, d.cancel = context.WithCancel(context.Background())
	return d
}

func (d *checkingDialer) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if addr != d.seed {
		if err := d.await(ctx, d.checkOf(addr)); err != nil {
			return nil, &net.OpError{Op: "dial", Net: network + " " + addr, Err: err}
		}
	}
	return d.dial(ctx, network, addr)
}

func (d *checkingDialer) await(ctx context.Context, check brokerCheck) error {
	select {
	case <-check.done:
		return nil
	default:
	}
	ctx, cancel := context.WithDeadlineCause(ctx, check.began.Add(d.wait), errSilent)
	defer cancel()
	select {
	case <-check.done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// checkOf returns the check of an address, and starts it if there is none.
func (d *checkingDialer) checkOf(addr string) brokerCheck {
	d.mu.Lock()
	defer d.mu.Unlock()
	check, ok := d.checks[addr]
	if ok || d.ctx.Err() != nil {
		return check
	}
	check = brokerCheck{time.Now(), make(chan struct{})}
	d.checks[addr] = check
	d.running.Go(func() {
		for d.ctx.Err() == nil {
			if d.reacts(addr) {
				close(check.done)
				return
			}
		}
	})
	return check
}

// reacts reports whether a request has any outcome within checkTimeout. An error counts too, because the client will get
// that error just as quickly. The request is ApiVersions, which needs no login.
func (d *checkingDialer) reacts(addr string) bool {
	ctx, cancel := context.WithTimeout(d.ctx, checkTimeout)
	defer cancel()
	conn, err := d.dial(ctx, "tcp", addr)
	if err != nil {
		return ctx.Err() == nil
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(d.clientID))
	if _, err := conn.Write(formatter.AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 0)); err == nil {
		_, _ = conn.Read(make([]byte, 4096))
	}
	return ctx.Err() == nil
}

// Close ends the checks, and waits for them.
func (d *checkingDialer) Close() {
	d.mu.Lock()
	d.cancel()
	d.mu.Unlock()
	d.running.Wait()
}

package brokersim

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// firstAdminTimeout is how long sendAdminRequest waits for a broker's response in the first round. The timeout
// doubles after each round.
const firstAdminTimeout = 2 * time.Second

// sendAdminRequest sends req to one running broker after another, as a client would, until a broker returns success
// or a non-retriable error, or ctx ends. result extracts the error from a response. Its maybeApplied argument is
// true if an earlier attempt may already have taken effect.
func (c *Cluster) sendAdminRequest(ctx context.Context, what string, req kmsg.Request, result func(_ kmsg.Response, maybeApplied bool) error) error {
	maybeApplied := false
	for timeout := firstAdminTimeout; ; timeout = min(2*timeout, c.stepTimeout()) {
		err := errors.New("no broker is running")
		for _, b := range c.brokers() {
			if b.Process() != Running {
				continue
			}
			var resp kmsg.Response
			if resp, err = c.sendRequest(ctx, timeout, b.internalAddr(), req); err == nil {
				err = result(resp, maybeApplied)
			}
			if err == nil || errors.As(err, new(*kerr.Error)) && !kerr.IsRetriable(err) {
				return err
			}
			maybeApplied = true
		}
		select {
		case <-ctx.Done():
		case <-c.life.Done():
		case <-time.After(pollInterval):
			continue
		}
		if c.isClosing() {
			err = ErrClosed
		}
		return fmt.Errorf("%s: %w", what, err)
	}
}

// sendRequest sends a request to the broker at addr. The broker has timeout to respond, plus a second for the
// network.
func (c *Cluster) sendRequest(ctx context.Context, timeout time.Duration, addr string, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	if timed, ok := req.(kmsg.SetTimeoutRequest); ok {
		timed.SetTimeout(int32(min(timeout.Milliseconds(), math.MaxInt32)))
	}
	client := wire.NewClient(wire.ClientConfig{
		ClientID: "brokersim", OneAtATime: true,
		Dial: func(ctx context.Context) (net.Conn, error) { return c.clients.DialContext(ctx, "tcp", addr) },
	})
	defer client.Close()
	return client.Do(ctx, req)
}

// responseError converts the error code and message of a response to an error that wraps a *kerr.Error. It returns
// nil if the code is 0.
func responseError(what string, code int16, message *string) error {
	switch err := kerr.ErrorForCode(code); {
	case err == nil:
		return nil
	case message != nil:
		return fmt.Errorf("%s: %w: %s", what, err, *message)
	default:
		return fmt.Errorf("%s: %w", what, err)
	}
}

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

// firstPatience is how long administer waits for a broker's answer at first. It waits twice as
// long after each round.
const firstPatience = 2 * time.Second

// administer asks one running broker after another, as a client would, until one gives a final answer
// or ctx ends. result returns the error in an answer; unsure tells it that an earlier attempt may have
// had its effect.
func (c *Cluster) administer(ctx context.Context, what string, req kmsg.Request, result func(_ kmsg.Response, unsure bool) error) error {
	unsure := false
	for patience := firstPatience; ; patience = min(2*patience, c.patience()) {
		err := errors.New("no broker runs")
		for _, b := range c.brokers() {
			if b.Process() != Running {
				continue
			}
			var resp kmsg.Response
			if resp, err = c.ask(ctx, patience, b.internal(), req); err == nil {
				err = result(resp, unsure)
			}
			if err == nil || errors.As(err, new(*kerr.Error)) && !kerr.IsRetriable(err) {
				return err
			}
			unsure = true
		}
		select {
		case <-ctx.Done():
		case <-c.life.Done():
		case <-time.After(lookAgain):
			continue
		}
		if c.isClosing() {
			err = ErrClosed
		}
		return fmt.Errorf("%s: %w", what, err)
	}
}

// ask sends a request to the broker at addr, which has to answer within patience, and a second for the way.
func (c *Cluster) ask(ctx context.Context, patience time.Duration, addr string, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, patience+time.Second)
	defer cancel()
	if timed, ok := req.(kmsg.SetTimeoutRequest); ok {
		timed.SetTimeout(int32(min(patience.Milliseconds(), math.MaxInt32)))
	}
	client := wire.NewClient(wire.ClientConfig{
		ClientID: "brokersim", OneAtATime: true,
		Dial: func(ctx context.Context) (net.Conn, error) { return c.clients.DialContext(ctx, "tcp", addr) },
	})
	defer client.Close()
	return client.Do(ctx, req)
}

// answered returns the error that a broker has answered with, which wraps a *kerr.Error, or nil.
func answered(what string, code int16, message *string) error {
	switch err := kerr.ErrorForCode(code); {
	case err == nil:
		return nil
	case message != nil:
		return fmt.Errorf("%s: %w: %s", what, err, *message)
	default:
		return fmt.Errorf("%s: %w", what, err)
	}
}

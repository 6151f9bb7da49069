package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/internal/base/clock"
)

const (
	// retryDelay is the time before a request is repeated.
	retryDelay = 50 * time.Millisecond
	// maxBackoff limits the client's own pauses. Its default of five seconds could waste what a failover leaves of --timeout.
	maxBackoff = 500 * time.Millisecond
)

func backoff(failures int) time.Duration {
	return min(time.Duration(1+failures)*retryDelay, maxBackoff)
}

// pollUntil calls done repeatedly until it returns true or an error, or until the call times out.
func (c *call) pollUntil(done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := clock.Sleep(c.ctx, retryDelay); err != nil {
			return err
		}
	}
}

// retry repeats a request, with fresh metadata, while a broker is unreachable or a group coordinator is not ready. The
// client does not do so itself if the request needs a particular broker. A timeout is reported with the last such error.
func (c *call) retry(request func() error) error {
	var last error
	err := c.pollUntil(func() (bool, error) {
		err := firstShardError(request())
		if !isTransient(err) {
			return true, err
		}
		last = err
		return false, c.refresh()
	})
	if last != nil && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w (%w)", context.DeadlineExceeded, last)
	}
	return err
}

func isTransient(err error) bool {
	return kerr.IsRetriable(err) || isUnreachable(err)
}

// isUnreachable reports whether a dial has failed, other than for an unknown host name or the end of the call.
func isUnreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" && !errors.As(err, new(*net.DNSError)) && !errors.Is(err, context.DeadlineExceeded)
}

// firstShardError returns the first error of a request that went to several brokers, and any other error as it is.
func firstShardError(err error) error {
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(shards.Errs) > 0 {
		return shards.Errs[0].Err
	}
	return err
}

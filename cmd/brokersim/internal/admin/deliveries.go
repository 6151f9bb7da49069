package admin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// deliveries tracks the records that "produce" has given to its client. It is safe for concurrent use.
type deliveries struct {
	mu                      sync.Mutex
	sent, written, rejected int64
	pending                 []*delivery // in the order of the input, from the oldest one without a result on
	oldestSince             time.Time   // when pending[0] became the oldest
}

// A delivery is one record on its way to the cluster.
type delivery struct {
	line int
	done bool
}

func (d *deliveries) begin(line int) *delivery {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.pending) == 0 {
		d.oldestSince = time.Now()
	}
	record := &delivery{line: line}
	d.pending = append(d.pending, record)
	d.sent++
	return record
}

// end records the result of a delivery. Only a broker's final error proves that the record is not in the log.
func (d *deliveries) end(record *delivery, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if code, ok := errors.AsType[*kerr.Error](err); ok && !code.Retriable {
		d.rejected++
	} else if err == nil {
		d.written++
	}
	record.done = true
	for len(d.pending) > 0 && d.pending[0].done {
		d.pending, d.oldestSince = d.pending[1:], time.Now()
	}
}

// count returns how many records were acknowledged, and how many others may or may not be in the log.
func (d *deliveries) count() (written, unknown int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.written, d.sent - d.written - d.rejected
}

// oldest returns the first line without a result, and since when it has been the first. If there is none, the
// time is now.
func (d *deliveries) oldest() (line int, since time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.pending) == 0 {
		return 0, time.Now()
	}
	return d.pending[0].line, d.oldestSince
}

// watch returns an error once the oldest record has waited for the timeout, or ctx has ended. The time in the
// queue behind earlier records does not count, so a slow cluster that makes progress causes no timeout.
func (d *deliveries) watch(ctx context.Context, timeout time.Duration, t *throttle) error {
	for {
		line, since := d.oldest()
		left := timeout - t.waited(since)
		if left <= 0 && line > 0 {
			return fmt.Errorf("line %d is not acknowledged: %w", line, context.DeadlineExceeded)
		}
		if err := clock.Sleep(ctx, left); err != nil {
			return err
		}
	}
}

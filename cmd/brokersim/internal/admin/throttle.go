package admin

import (
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// A throttle records until when a quota holds back the clients of a call. That time does not count towards
// --timeout: the cluster is healthy, and has asked the client to wait.
type throttle struct {
	mu    sync.Mutex
	until time.Time
}

// OnBrokerThrottle implements [kgo.HookBrokerThrottle].
func (t *throttle) OnBrokerThrottle(_ kgo.BrokerMetadata, delay time.Duration, _ bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if until := time.Now().Add(delay); until.After(t.until) {
		t.until = until
	}
}

// left returns how long the throttle still lasts. It is not positive if there is none.
func (t *throttle) left() time.Duration { return -t.waited(time.Time{}) }

// waited returns the time since start or since the end of the last throttle, whichever is later. It is negative
// during a throttle.
func (t *throttle) waited(start time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return min(time.Since(start), time.Since(t.until))
}

// withinQuota sends a request that creates or deletes partitions. As Kafka's admin client does, it waits for the
// throttle and repeats a request that controller_mutation_rate has rejected.
func (c *call) withinQuota(request func() error) error {
	for {
		if left := c.throttle.left(); left > 0 {
			c.progress.setMessage("throttled by a quota")
			if err := clock.Sleep(c.cmd.Context(), left); err != nil {
				return err
			}
			c.progress.setMessage(waitingForCluster)
			c.restartTimeout()
		}
		if err := request(); !errors.Is(err, kerr.ThrottlingQuotaExceeded) {
			return err
		}
		if err := clock.Sleep(c.ctx, retryDelay); err != nil {
			return err
		}
	}
}

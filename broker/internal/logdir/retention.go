package logdir

import (
	"cmp"
	"context"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// retention deletes old segments and expires idle producers. It works on the goroutines that call run and
// expireProducers.
type retention struct {
	cfg         Config
	replicas    *hosted.Table
	checkpoints *checkpoints
}

// run removes old segments every log.retention.check.interval.ms until ctx ends.
func (r *retention) run(ctx context.Context) error {
	for {
		if err := clock.Sleep(ctx, r.cfg.Configs().RetentionCheck); err != nil {
			return err
		}
		if err := r.cfg.Gate.Pass(); err != nil {
			return err
		}
		for h := range r.replicas.All() {
			// A replica whose disk has failed has reported that itself, and one that was dropped
			// meanwhile does not matter.
			_ = h.Replica.Retain(ctx, time.Now())
		}
		if err := r.checkpoints.SaveLogStarts(); err != nil {
			return err
		}
	}
}

// expireProducersEvery is how often idle producers are forgotten, unless
// producer.id.expiration.check.interval.ms is set.
const expireProducersEvery = 10 * time.Minute

// expireProducers forgets idempotent producers that have been idle for longer
// than producer.id.expiration.ms, until ctx ends.
func (r *retention) expireProducers(ctx context.Context) error {
	for {
		if err := clock.Sleep(ctx, cmp.Or(r.cfg.Configs().ProducerIDCheck, expireProducersEvery)); err != nil {
			return err
		}
		if err := r.cfg.Gate.Pass(); err != nil {
			return err
		}
		for h := range r.replicas.All() {
			h.Log.ExpireProducers(time.Now())
		}
	}
}

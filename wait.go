package brokersim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/waiting"
)

// ErrClosed says that the cluster was closed while the caller was waiting.
var ErrClosed = errors.New("the cluster is closed")

// Wait blocks until cond holds, ctx ends or the cluster closes; in the last two cases the error says what was
// missing. Wait checks cond against a new snapshot after every event, but spends at most half of its time checking.
// Some changes have no event, so it also checks every 10 ms. If a check is expensive, as in a large cluster, these
// checks become rare while no event occurs, down to one in five seconds.
//
// Wait also waits for a topic, group or broker that does not exist, because it may be created later. If the name
// looks like a typo, Wait logs a warning to the [Logger] at once and includes the hint in its error.
func (c *Cluster) Wait(ctx context.Context, cond Cond) error {
	warned := false
	return c.await(ctx, func() (bool, string) {
		s := c.Snapshot()
		s.typoFlag = new(typoFlag)
		ok, why := cond(s)
		if !ok && !warned && s.typoFlag.raised.Load() {
			warned = true
			c.cfg.logger.Warn("waiting for " + why)
		}
		return ok, why
	})
}

// awaitTopic is a cheaper Wait whose snapshots contain only the brokers and one topic, or no topic if topic is "".
func (c *Cluster) awaitTopic(ctx context.Context, topic string, cond Cond) error {
	return c.await(ctx, func() (bool, string) { return cond(c.snapshotOf(topic)) })
}

// await blocks until check returns true, ctx ends or the cluster closes.
func (c *Cluster) await(ctx context.Context, check func() (ok bool, why string)) error {
	defer c.events.WakeOn(event.HWAdvanced)()
	var began time.Time // when the first check failed
	lastEvent, pause := time.Now(), pollInterval
	again := time.NewTicker(pause)
	defer again.Stop()
	for {
		changed, checkedAt := c.events.Changed(), time.Now() // subscribe before the check, so that no change is missed
		ok, why := check()
		if ok {
			return nil
		}
		took := time.Since(checkedAt)
		if began.IsZero() {
			began = time.Now()
		}
		next := pauseAfter(took, c.latestImage().PartitionCount(), time.Since(lastEvent))
		if waiting.InSearch(ctx) { // A search waits for minutes in each of many runs, and would spend most of its time on snapshots.
			again.Reset(min(time.Second, max(pollInterval, time.Since(began)/4)))
		} else if next != pause {
			pause = next
			again.Reset(pause)
		}
		_ = clock.Sleep(ctx, took) // sleep as long as the check took, because large snapshots are expensive
		select {
		case <-c.life.Done():
			return fmt.Errorf("waiting for %s: %w", why, ErrClosed)
		case <-ctx.Done():
			if pause > pollInterval { // The condition may have held for most of the pause.
				if ok, why = check(); ok {
					return nil
				}
			}
			return fmt.Errorf("waited %v for %s: %w", time.Since(began).Round(time.Millisecond), why, context.Cause(ctx))
		case <-changed:
			lastEvent = time.Now()
		case <-again.C:
		}
	}
}

// These constants decide how often a wait checks its condition without an event. Some changes emit no event, such as
// an append by a follower.
const (
	// pollInterval is the shortest pause between two checks, and maxPause the longest.
	pollInterval, maxPause = 10 * time.Millisecond, 5 * time.Second
	// pausePerCheck is the ratio of a pause to the duration of a check, once the cluster is quiet.
	pausePerCheck = 200
	// A check takes no virtual time, so each partition beyond smallCluster also counts as checkPerPartition.
	smallCluster, checkPerPartition = 200, 20 * time.Microsecond
)

// pauseAfter returns the time until the next check. It is at most half of the time since the last event, because most
// changes without an event follow one closely.
func pauseAfter(check time.Duration, partitions int, quiet time.Duration) time.Duration {
	check = max(check, time.Duration(partitions-smallCluster)*checkPerPartition)
	return max(pollInterval, min(maxPause, pausePerCheck*check, quiet/2))
}

package share

// This file is the goroutine of a share partition, which talks to the share coordinator.

import (
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/broker/internal/sharepartition"
	"github.com/brokersim/brokersim/broker/internal/sharestate"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/check/sharecheck"
	"github.com/brokersim/brokersim/metadata"
)

// run loads the state and then stores its changes, until the partition ends.
func (p *partition) run() {
	p.replica.Subscribe(p)
	defer p.replica.Unsubscribe(p)
	err := p.load()
	loaded := err == nil
	if loaded {
		err = p.serve()
	}
	s := p.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.ctx.Err() != nil {
		return
	}
	// Members expect NOT_LEADER_OR_FOLLOWER for every kind of fencing. After a reset, a fetch just loads the new state.
	fenced := p.notLeader(err.Error())
	if reset := errors.Is(err, metadata.ErrFencedStateEpoch) || sharestate.NotInitialized(err); !reset || !loaded {
		p.failure = fenced
	}
	s.endLocked(p, fenced)
}

// load reads the state. A share partition that has none gets some first.
func (p *partition) load() error {
	state := p.server.State
	e, err := state.Read(p.ctx, p.key, p.leaderEpoch)
	if sharestate.NotInitialized(err) {
		if err = p.begin(); err == nil {
			e, err = state.Read(p.ctx, p.key, p.leaderEpoch)
		}
	}
	if err == nil && e.Start == sharepartition.NoStart {
		// The offset is stored at once, or else the next leader would choose a later one and skip records.
		if e.Start, err = p.resetOffset(); err == nil && guard.StartStoredFirst.Holds() {
			if err = state.Write(p.ctx, p.key, e); err == nil {
				e, err = state.Read(p.ctx, p.key, p.leaderEpoch) // an earlier attempt may have stored another offset
			}
		}
	}
	if err != nil {
		return err
	}
	if e.Start == sharepartition.NoStart { // reset between the write and the read
		return metadata.ErrFencedStateEpoch
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.ctx.Err(); err != nil {
		return err
	}
	p.records, p.stateEpoch = sharepartition.New(e.State), e.StateEpoch
	p.storedStart.Store(e.Start)
	p.observeLocked(sharecheck.Step{Kind: sharecheck.Loaded, First: e.Start})
	for _, r := range e.Ranges {
		if r.State != sharepartition.Available {
			p.observeLocked(sharecheck.Step{Kind: sharecheck.Inherited, First: r.First, Last: r.Last})
		}
	}
	p.emit(event.ShareLoaded, data{"start": p.records.Start(), "epoch": p.leaderEpoch}, event.LeaderKey(p.replica.Topic(), p.key.Partition, p.leaderEpoch))
	p.wakeLocked()
	return nil
}

func (p *partition) begin() error {
	select {
	case p.server.beginning <- struct{}{}:
		defer func() { <-p.server.beginning }()
		p.server.mu.Lock()
		topic := p.server.image.TopicByID(p.key.Topic) // The published image may not have the partition yet.
		p.server.mu.Unlock()
		if topic == nil {
			return fmt.Errorf("%w: %s", metadata.ErrUnknownTopicID, p.key.Topic)
		}
		if _, err := p.server.State.Read(p.ctx, p.key, p.leaderEpoch); !sharestate.NotInitialized(err) {
			return err // Another partition of the topic has created the state meanwhile.
		}
		return p.server.State.Begin(p.ctx, p.key.Group, []*metadata.Topic{topic})
	case <-p.ctx.Done():
		return p.ctx.Err()
	}
}

// offsetRetry is the pause while a new leader does not know yet how much of its log is committed (KIP-207).
const offsetRetry = 10 * time.Millisecond

// resetOffset returns the start offset that share.auto.offset.reset selects.
func (p *partition) resetOffset() (int64, error) {
	for {
		offset, err := p.server.settingsOf(p.server.cfg.Image(), p.key.Group).resetOffset(p.replica, p.leaderEpoch)
		if !errors.Is(err, metadata.ErrOffsetNotAvailable) {
			return offset, err
		}
		if err := clock.Sleep(p.ctx, offsetRetry); err != nil {
			return 0, err
		}
	}
}

// serve stores changes, confirms the epochs and ends expired locks. It returns the error that ends the partition.
func (p *partition) serve() error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-p.work:
		case <-timer.C:
		case <-p.ctx.Done():
			return p.ctx.Err()
		}
		if err := p.server.cfg.Gate.Pass(); err != nil {
			return err
		}
		w, ok := p.beginWrite(timer)
		if !ok {
			continue
		}
		if err := p.server.State.Write(p.ctx, p.key, w.entry); err != nil {
			return err
		}
		if idle := p.endWrite(w); idle {
			p.server.mu.Lock()
			p.server.endIfUnusedLocked(p)
			p.server.mu.Unlock()
		}
	}
}

// A write is a request to the share coordinator. If it succeeds, it is also a confirmation.
type write struct {
	entry        sharestate.Entry
	change       uint64
	confirmation uint64
}

// beginWrite ends expired locks, sets the timer for the next one, and returns the write that is due, if any.
func (p *partition) beginWrite(timer *time.Timer) (w write, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, ok := p.beginLocked()
	if !ok {
		return w, false
	}
	if p.timerAt = p.records.Deadline(); p.timerAt.IsZero() {
		timer.Stop()
	} else {
		timer.Reset(p.timerAt.Sub(now))
	}
	p.startDeadLettersLocked()
	if !p.records.HasUnstored() && p.confirmationsWanted <= p.confirmationsDone {
		return w, false
	}
	p.confirmationsBegun++
	w = write{entry: sharestate.Entry{StateEpoch: p.stateEpoch, LeaderEpoch: p.leaderEpoch}, confirmation: p.confirmationsBegun}
	w.entry.State, w.change = p.records.Unstored()
	p.observeLocked(sharecheck.Step{Kind: sharecheck.Writing})
	return w, true
}

// endWrite lets the changes of a successful write take effect. idle is true if no session uses the partition.
func (p *partition) endWrite(w write) (idle bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.records == nil {
		return false
	}
	p.observeLocked(sharecheck.Step{Kind: sharecheck.Written, First: w.entry.Start})
	p.records.Stored(w.change)
	p.storedStart.Store(w.entry.Start)
	close(p.onStored)
	p.stored, p.onStored = w.change, make(chan struct{})
	p.confirmationsDone, p.confirmedAt = w.confirmation, time.Now()
	p.startDeadLettersLocked()
	p.wakeLocked()
	return len(p.watchers) == 0
}

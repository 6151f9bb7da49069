package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// sendHeartbeats sends heartbeats in a loop. It returns nil if the broker epoch is stale, so that the broker must
// register again, and an error if ctx ends or the broker cannot continue. A broker that is only fenced keeps sending
// heartbeats, which get it unfenced once it has caught up.
func (s *lifecycleManager) sendHeartbeats(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-s.heartbeatDue:
		case <-timer.C:
			if err := s.cfg.Gate.Pass(); err != nil {
				return err
			}
		}
		sent := time.Now()
		resp, err := s.channel.Do(ctx, s.heartbeat())
		if err != nil {
			return err
		}
		response, ok := resp.(*kmsg.BrokerHeartbeatResponse)
		if !ok {
			return fmt.Errorf("%w: unexpected response %T to a heartbeat", metadata.ErrUnknownServer, resp)
		}
		if again, err := s.handleHeartbeatResponse(response); again || err != nil {
			return err
		}
		s.channel.lease.heartbeatAcked(sent, response.IsFenced)
		timer.Reset(clock.UntilNextTick(s.cfg.config().HeartbeatInterval, time.Now()))
	}
}

// heartbeat builds a new request each time, because a node that timed out may still be reading the previous one.
func (s *lifecycleManager) heartbeat() *kmsg.BrokerHeartbeatRequest {
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.Version = 1
	req.BrokerID = s.cfg.ID
	req.BrokerEpoch = s.epoch.Load()
	req.CurrentMetadataOffset = s.appliedOffset()
	req.WantFence = req.CurrentMetadataOffset < req.BrokerEpoch // the broker has not created its replicas yet
	req.WantShutdown = s.wantShutdown.Load()
	return req
}

// handleHeartbeatResponse handles the response to a heartbeat. again is true if the broker must register again.
func (s *lifecycleManager) handleHeartbeatResponse(response *kmsg.BrokerHeartbeatResponse) (again bool, err error) {
	err = wire.Err(response.ErrorCode)
	switch {
	case err == nil:
	case errors.Is(err, metadata.ErrStaleBrokerEpoch):
		s.cfg.Logger.Info("registering again", "why", err)
		return true, nil
	case errors.Is(err, metadata.ErrBrokerIDNotRegistered):
		// Registering again would either undo the operator's action, or make the broker follow a metadata log that
		// has lost every topic.
		return false, fmt.Errorf("%w: the broker was unregistered while running, and rejoins if it is restarted; or else: %w", err, errLogLost)
	case errors.Is(err, metadata.ErrInconsistentClusterID):
		return false, err
	default:
		s.cfg.Logger.Warn("heartbeat rejected", "error", err)
		return false, nil
	}
	if was := s.fenced.Swap(response.IsFenced); was != response.IsFenced {
		s.cfg.Logger.Info("fencing changed", "fenced", response.IsFenced)
	}
	if response.ShouldShutdown && s.wantShutdown.Load() {
		closeOnce(s.shutdownApproved)
	}
	return false, nil
}

// onMetadataAdvanced is called when the broker has applied more metadata. If the coordinator is waiting for that,
// because this broker is fenced or any broker is shutting down, a heartbeat reports it immediately.
func (s *lifecycleManager) onMetadataAdvanced(im *metadata.Image) {
	awaited := s.fenced.Load()
	for _, b := range im.Brokers() {
		awaited = awaited || b.ShuttingDown && !b.Fenced
	}
	if awaited {
		s.heartbeatNow()
	}
}

// heartbeatNow makes the next heartbeat due immediately.
func (s *lifecycleManager) heartbeatNow() { worker.Signal(s.heartbeatDue) }

// closeOnce closes c if it is open. Only one goroutine may call it for the same channel.
func closeOnce(c chan struct{}) {
	select {
	case <-c:
	default:
		close(c)
	}
}

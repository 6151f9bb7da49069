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
func (m *lifecycleManager) sendHeartbeats(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.heartbeatDue:
		case <-timer.C:
			if err := m.cfg.Gate.Pass(); err != nil {
				return err
			}
		}
		sent := time.Now()
		resp, err := m.channel.Do(ctx, m.heartbeat())
		if err != nil {
			return err
		}
		response, ok := resp.(*kmsg.BrokerHeartbeatResponse)
		if !ok {
			return fmt.Errorf("%w: unexpected response %T to a heartbeat", metadata.ErrUnknownServer, resp)
		}
		if again, err := m.handleHeartbeatResponse(response); again || err != nil {
			return err
		}
		m.channel.lease.heartbeatAcked(sent, response.IsFenced)
		timer.Reset(clock.UntilNextTick(m.cfg.config().HeartbeatInterval, time.Now()))
	}
}

// heartbeat builds a new request each time, because a node that timed out may still be reading the previous one.
func (m *lifecycleManager) heartbeat() *kmsg.BrokerHeartbeatRequest {
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.Version = 1
	req.BrokerID = m.cfg.ID
	req.BrokerEpoch = m.epoch.Load()
	req.CurrentMetadataOffset = m.appliedOffset()
	req.WantFence = req.CurrentMetadataOffset < req.BrokerEpoch // the broker has not created its replicas yet
	req.WantShutdown = m.wantShutdown.Load()
	return req
}

// handleHeartbeatResponse handles the response to a heartbeat. again is true if the broker must register again.
func (m *lifecycleManager) handleHeartbeatResponse(response *kmsg.BrokerHeartbeatResponse) (again bool, err error) {
	err = wire.Err(response.ErrorCode)
	switch {
	case err == nil:
	case errors.Is(err, metadata.ErrStaleBrokerEpoch):
		m.cfg.Logger.Info("registering again", "why", err)
		return true, nil
	case errors.Is(err, metadata.ErrBrokerIDNotRegistered):
		// Registering again would either undo the operator's action, or make the broker follow a metadata log that
		// has lost every topic.
		return false, fmt.Errorf("%w: the broker was unregistered while running, and rejoins if it is restarted; or else: %w", err, errLogLost)
	case errors.Is(err, metadata.ErrInconsistentClusterID):
		return false, err
	default:
		m.cfg.Logger.Warn("heartbeat rejected", "error", err)
		return false, nil
	}
	if was := m.fenced.Swap(response.IsFenced); was != response.IsFenced {
		m.cfg.Logger.Info("fencing changed", "fenced", response.IsFenced)
	}
	if response.ShouldShutdown && m.wantShutdown.Load() {
		closeOnce(m.shutdownApproved)
	}
	return false, nil
}

// onMetadataAdvanced is called when the broker has applied more metadata. If the coordinator is waiting for that,
// because this broker is fenced or any broker is shutting down, a heartbeat reports it immediately.
func (m *lifecycleManager) onMetadataAdvanced(im *metadata.Image) {
	awaited := m.fenced.Load()
	for _, b := range im.Brokers() {
		awaited = awaited || b.ShuttingDown && !b.Fenced
	}
	if awaited {
		m.heartbeatNow()
	}
}

// heartbeatNow makes the next heartbeat due immediately.
func (m *lifecycleManager) heartbeatNow() { worker.Signal(m.heartbeatDue) }

// closeOnce closes c if it is open. Only one goroutine may call it for the same channel.
func closeOnce(c chan struct{}) {
	select {
	case <-c:
	default:
		close(c)
	}
}

package broker

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A lifecycleManager registers the broker with the coordinator, and sends the heartbeats that keep the broker's
// session alive. It has its own connection, because the coordinator treats the closing of that connection as a sign
// that the broker's process may have died. It works on the goroutine that calls run.
type lifecycleManager struct {
	cfg            Config
	channel        *coordinatorChannel
	incarnationID  metadata.UUID // a new one for each start of the broker
	directory      metadata.UUID
	cleanEpoch     int64                   // the epoch of an earlier process, if the disk has lost nothing since; otherwise -1
	lastKnownEpoch int64                   // newest epoch that an earlier process had, -1 for none
	saveEpoch      func(epoch int64) error // stores and syncs the epoch
	images         *images                 // what the broker has applied of the metadata log
	epoch          *atomic.Int64           // the broker epoch of the newest registration; set by register

	wantShutdown     atomic.Bool   // a controlled shutdown was requested
	fenced           atomic.Bool   // according to the last heartbeat response
	registered       chan struct{} // closed by the first registration
	heartbeatDue     chan struct{} // capacity 1; signals that a heartbeat is due now
	shutdownApproved chan struct{} // closed when the coordinator allows the controlled shutdown to finish
}

func newLifecycleManager(cfg Config, channel *coordinatorChannel, epoch *atomic.Int64, im *images, saveEpoch func(int64) error) *lifecycleManager {
	s := &lifecycleManager{
		cfg: cfg, channel: channel, incarnationID: newUUID(), cleanEpoch: -1, lastKnownEpoch: -1, epoch: epoch, saveEpoch: saveEpoch,
		images: im, registered: make(chan struct{}), heartbeatDue: make(chan struct{}, 1), shutdownApproved: make(chan struct{}),
	}
	s.fenced.Store(true)
	channel.nodes.slots = newForwardingSlots(cfg.ID, epoch, s.registered)
	return s
}

// run keeps the broker registered until ctx ends. Any other error means that the broker cannot be
// registered.
func (m *lifecycleManager) run(ctx context.Context) error {
	for {
		if err := m.register(ctx); err != nil {
			return err
		}
		if err := m.sendHeartbeats(ctx); err != nil {
			return err
		}
	}
}

// register obtains a broker epoch, and writes it to disk before the broker uses it. A process that registers twice,
// because a response was lost, gets the same epoch both times.
func (m *lifecycleManager) register(ctx context.Context) error {
	known := max(m.epoch.Load(), m.lastKnownEpoch, m.appliedOffset())
	resp, err := m.requestRegistration(ctx)
	if err != nil {
		return err
	}
	if resp.BrokerEpoch <= known && !m.isRegistered(resp.BrokerEpoch) {
		// An epoch is the offset of a new entry in the metadata log.
		return fmt.Errorf("registered at metadata offset %d, although this broker knows the log up to %d: %w",
			resp.BrokerEpoch, known, errLogLost)
	}
	if err := m.saveEpoch(resp.BrokerEpoch); err != nil {
		return err
	}
	m.epoch.Store(resp.BrokerEpoch)
	m.fenced.Store(true)
	closeOnce(m.registered)
	m.cfg.Logger.Info("registered", "epoch", resp.BrokerEpoch)
	return nil
}

// lastCleanEpoch returns the newest epoch since which the disk has lost nothing, or -1 if there is none.
func (m *lifecycleManager) lastCleanEpoch() int64 {
	if epoch := m.epoch.Load(); epoch >= 0 {
		return epoch
	}
	return m.cleanEpoch
}

// appliedOffset returns the newest metadata offset that the broker has applied.
func (m *lifecycleManager) appliedOffset() int64 { return m.images.published.Load().Offset() }

// isRegistered reports whether the metadata that the broker has applied shows this process as registered under epoch.
// That happens if the coordinator executed an earlier request of this process late, after a request of a previous
// process.
func (m *lifecycleManager) isRegistered(epoch int64) bool {
	b, ok := m.images.published.Load().Broker(m.cfg.ID)
	return ok && b.Epoch == epoch && b.Incarnation == m.incarnationID
}

// errLogLost means that the coordinator nodes do not have the metadata log that this broker has followed. If the
// broker followed them, it would delete every topic that they do not know.
var errLogLost = fmt.Errorf("%w: the coordinator nodes have lost their log, or are another cluster's", metadata.ErrInconsistentClusterID)

// duplicateTimeout returns how long a broker retries while another process is registered under its id. A few session
// timeouts are enough for the session of a dead process to expire. With Strict it is at least a minute, as in Kafka.
func (m *lifecycleManager) duplicateTimeout() time.Duration {
	timeout := 5 * m.cfg.config().SessionTimeout
	if m.cfg.config().Strict {
		return max(timeout, time.Minute)
	}
	return timeout
}

// requestRegistration sends BrokerRegistration until the coordinator accepts it, or has rejected it as a duplicate for
// longer than duplicateTimeout.
func (m *lifecycleManager) requestRegistration(ctx context.Context) (*kmsg.BrokerRegistrationResponse, error) {
	var rejected time.Time
	for {
		resp, err := m.channel.Do(ctx, m.request())
		if err != nil {
			return nil, err
		}
		response, ok := resp.(*kmsg.BrokerRegistrationResponse)
		if !ok {
			return nil, fmt.Errorf("%w: unexpected response %T to a registration", metadata.ErrUnknownServer, resp)
		}
		err = wire.Err(response.ErrorCode)
		switch now := time.Now(); {
		case err == nil:
			return response, nil
		case !errors.Is(err, metadata.ErrDuplicateBrokerRegistration):
			return nil, fmt.Errorf("registering broker %d: %w", m.cfg.ID, err)
		case rejected.IsZero():
			rejected = now
			m.cfg.Logger.Info("another process is registered under this id; trying again", "id", m.cfg.ID)
		case now.Sub(rejected) > m.duplicateTimeout():
			return nil, fmt.Errorf("registering broker %d: %w: another broker with this id is running", m.cfg.ID, err)
		}
		if err := clock.Sleep(ctx, m.cfg.config().HeartbeatInterval/4); err != nil {
			return nil, err
		}
		if err := m.cfg.Gate.Pass(); err != nil {
			return nil, err
		}
	}
}

func (m *lifecycleManager) request() *kmsg.BrokerRegistrationRequest {
	req := kmsg.NewPtrBrokerRegistrationRequest()
	req.Version = 4
	req.BrokerID = m.cfg.ID
	req.ClusterID = m.cfg.ClusterID
	req.IncarnationID = m.incarnationID
	req.LogDirs = [][16]byte{m.directory}
	req.PreviousBrokerEpoch = m.lastCleanEpoch()
	if m.cfg.Rack != "" {
		req.Rack = &m.cfg.Rack
	}
	for _, l := range m.cfg.Listeners {
		listener := kmsg.NewBrokerRegistrationRequestListener()
		listener.Name, listener.Host, listener.Port = l.Name, l.Host, uint16(l.Port)
		req.Listeners = append(req.Listeners, listener)
	}
	return req
}

// newUUID returns a random id that no other process has.
func newUUID() metadata.UUID {
	return metadata.NewUUID(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
}

package broker

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A registrar is a fake active coordinator that returns the same broker epoch for every registration.
type registrar int64

func (reg registrar) Handle(_ context.Context, r *wire.Request) wire.Reply {
	resp := r.Body.ResponseKind().(*kmsg.BrokerRegistrationResponse)
	resp.BrokerEpoch = int64(reg)
	return wire.Reply{Response: resp}
}

// withLifecycleManager runs f with the lifecycleManager of broker 1, whose registration returns epoch.
func withLifecycleManager(t *testing.T, epoch int64, f func(t *testing.T, s *lifecycleManager)) {
	synctest.Test(t, func(t *testing.T) {
		world := network.New(1)
		defer world.Close()
		l, err := world.Host("coordinator-1").Listen("coordinator-1:9090", true)
		require.NoError(t, err)
		server := wire.NewServer(wire.ServerConfig{Listener: l, Handler: registrar(epoch), MaxRequestBytes: 1 << 20,
			Versions: func(int16) (int16, int16, bool) { return 0, 4, true }})
		go server.Serve()
		defer server.Close()
		cfg := Config{
			ID: 1, ClusterID: "c", Seed: 1, Logger: slog.New(slog.DiscardHandler),
			Dial: func(ctx context.Context, n, addr string) (net.Conn, error) {
				return world.Host("broker-1").DialContext(ctx, n, addr)
			},
		}
		c := newHeartbeatChannel(cfg, newCoordinatorTracker([]string{"coordinator-1:9090"}), &lease{}, 1, time.Second)
		defer c.Close()
		f(t, newLifecycleManager(cfg, c, new(atomic.Int64), newImages(metadata.NewImage("c")), func(int64) error { return nil }))
	})
}

// A registration is a new entry of the metadata log. If the broker already knows the entry at that
// offset, the registration was made in another log.
func TestRegistration_DetectsLostMetadataLog(t *testing.T) {
	withLifecycleManager(t, 63, func(t *testing.T, s *lifecycleManager) {
		s.images.publish(s.images.published.Load().Apply(63, nil))
		require.ErrorIs(t, s.register(t.Context()), errLogLost)
	})
	withLifecycleManager(t, 63, func(t *testing.T, s *lifecycleManager) {
		other := metadata.Broker{ID: 1, Epoch: 63, Incarnation: metadata.UUID{1}}
		s.images.publish(s.images.published.Load().Apply(63, []metadata.Delta{metadata.BrokerRegistered{Broker: other}}))
		require.ErrorIs(t, s.register(t.Context()), errLogLost)
	})
}

// A coordinator that was paused executes the requests that had piled up: this process's
// registration, that of the previous process, and this process's once more, under a newer epoch.
// When this process asks again, it gets that epoch, and has already seen the registration in the
// metadata log.
func TestARegistrationThatWasCarriedOutLate(t *testing.T) {
	withLifecycleManager(t, 63, func(t *testing.T, s *lifecycleManager) {
		s.epoch.Store(57)
		mine := metadata.Broker{ID: 1, Epoch: 63, Incarnation: s.incarnationID}
		s.images.publish(s.images.published.Load().Apply(63, []metadata.Delta{metadata.BrokerRegistered{Broker: mine}}))
		require.NoError(t, s.register(t.Context()))
		require.EqualValues(t, 63, s.epoch.Load())
	})
}

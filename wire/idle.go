package wire

import (
	"bufio"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// errIdle ends a connection on which nothing has happened for too long.
var errIdle = errors.New("the connection was idle for too long")

// An idleTracker tracks the time since a connection's last activity. It uses the read deadline instead of a timer.
// A nil idleTracker never times out.
type idleTracker struct {
	limit time.Duration
	began time.Time
	last  atomic.Int64 // when something happened last, as a time.Duration since began
}

// newIdleTracker returns the tracker for a connection of s, or nil if there is no idle timeout.
func newIdleTracker(s *Server) *idleTracker {
	if s.host == nil || s.host.MaxIdle(s.cfg.Name) <= 0 {
		return nil
	}
	return &idleTracker{limit: s.host.MaxIdle(s.cfg.Name), began: time.Now()}
}

// touch records activity on the connection.
func (i *idleTracker) touch() {
	if i != nil {
		i.last.Store(int64(time.Since(i.began)))
	}
}

// await waits for the first byte of a frame. It fails if the connection is idle for too long, even if a response is
// outstanding, as in Kafka.
func (i *idleTracker) await(nc net.Conn, r *bufio.Reader) error {
	if i == nil {
		return nil
	}
	for {
		last := i.last.Load()
		nc.SetReadDeadline(i.began.Add(time.Duration(last) + i.limit))
		_, err := r.Peek(1)
		if err == nil {
			i.touch()
			return nc.SetReadDeadline(time.Time{})
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		if i.last.Load() == last {
			return errIdle
		}
	}
}

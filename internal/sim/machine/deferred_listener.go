package machine

import (
	"net"
	"sync"
)

// A deferredListener binds its port at once, but accepts no connection until the cluster has been set up according to
// its options. An earlier client can connect, and waits for its first response. Otherwise its request could
// auto-create a topic before New has created that topic with the configured settings.
type deferredListener struct {
	net.Listener
	admit  <-chan struct{}
	closed chan struct{}
	once   sync.Once
}

func newDeferredListener(l net.Listener, admit <-chan struct{}) *deferredListener {
	return &deferredListener{Listener: l, admit: admit, closed: make(chan struct{})}
}

func (l *deferredListener) Accept() (net.Conn, error) {
	select {
	case <-l.admit:
		return l.Listener.Accept()
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close also disconnects the clients that are still waiting.
func (l *deferredListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

package machine

import (
	"errors"
	"net"
	"sync"
)

func closeAll(ls []net.Listener) {
	for _, l := range ls {
		l.Close()
	}
}

// mergeListeners combines several listeners into one. If there is more than one, the
// result runs a goroutine for each, and Close waits for them.
func mergeListeners(ls []net.Listener) net.Listener {
	if len(ls) == 1 {
		return ls[0]
	}
	m := &multiListener{ls: ls, conns: make(chan accepted), done: make(chan struct{})}
	for _, l := range ls {
		m.wg.Go(func() { m.accept(l) })
	}
	return m
}

type multiListener struct {
	ls    []net.Listener
	conns chan accepted
	done  chan struct{}
	once  sync.Once
	wg    sync.WaitGroup
}

type accepted struct {
	conn net.Conn
	err  error
}

func (m *multiListener) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.conns <- accepted{conn, err}:
		case <-m.done:
			if err == nil {
				conn.Close()
			}
			return
		}
		if errors.Is(err, net.ErrClosed) {
			return // other errors may be temporary, and the caller of Accept decides how long to back off
		}
	}
}

func (m *multiListener) Accept() (net.Conn, error) {
	select {
	case a := <-m.conns:
		return a.conn, a.err
	case <-m.done:
		return nil, net.ErrClosed
	}
}

func (m *multiListener) Close() error {
	m.once.Do(func() {
		close(m.done)
		closeAll(m.ls)
		m.wg.Wait()
	})
	return nil
}

func (m *multiListener) Addr() net.Addr { return m.ls[0].Addr() }

package network

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// pumpIn copies the incoming bytes of the socket into p until either is closed. It begins with first and err, the
// result of the last read that bypassed the pipe.
func (c *tcpConn) pumpIn(p *pipe, first []byte, err error) {
	if !c.forwardRead(p, first, err) {
		return
	}
	buf := newChunk(largeChunk)
	defer buf.recycle()
	for {
		n, err := c.raw.Read(buf.buf)
		if !c.forwardRead(p, buf.buf[:n], err) {
			return
		}
	}
}

// forwardRead passes the result of one socket read to p. It returns false if the stream has ended.
func (c *tcpConn) forwardRead(p *pipe, b []byte, err error) bool {
	if len(b) > 0 {
		if _, err := p.write(b); err != nil {
			return false
		}
	}
	switch {
	case err == nil:
		return true
	case c.fail.Load() != nil:
	case errors.Is(err, io.EOF):
		p.finish(net.ErrClosed)
	default:
		resetAfterQueued(p) // the kernel, too, still delivers what came before a reset
	}
	return false
}

// pumpOut moves bytes from p into the socket, and then the end of the stream or a reset.
func (c *tcpConn) pumpOut(p *pipe) {
	buf := newChunk(largeChunk)
	defer buf.recycle()
	for {
		n, err := p.read(buf.buf)
		if n > 0 {
			if _, err := c.raw.Write(buf.buf[:n]); err != nil {
				p.closeRead(errReset, syscall.EPIPE)
				if !errors.Is(err, os.ErrDeadlineExceeded) { // an expired deadline means that the socket must stay open
					c.shutRaw(true)
				}
				return
			}
		}
		switch {
		case err == nil:
		case errors.Is(err, io.EOF):
			p.closeRead(net.ErrClosed, nil)
			c.shutRaw(false)
			return
		case errors.Is(err, errReset):
			p.closeRead(net.ErrClosed, nil)
			c.shutRaw(true)
			return
		default:
			return
		}
	}
}

package wire

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"syscall"

	"github.com/brokersim/brokersim/internal/errno"
)

// readAhead reads frames ahead of the handler, and so notices at once when the client goes away. It
// handles a prompt request (ServerConfig.Prompt) itself if no earlier one is waiting or being
// handled: that saves waking another goroutine.
func (c *Conn) readAhead() {
	defer close(c.frames)
	r := bufio.NewReaderSize(c.nc, readBuffer)
	head := new([4]byte)
	for {
		err := c.idle.await(c.nc, r)
		var frame *[]byte
		if err == nil {
			frame, err = readFrame(r, c.server.cfg.MaxRequestBytes, head)
		}
		if err != nil {
			if e, ok := errors.AsType[*FrameError](err); ok {
				c.refuseLength(e, *head, r)
			}
			c.readEnded(err)
			return
		}
		if c.queued.Load() == 0 && !c.muted() && c.server.prompt(*frame) {
			if last := c.begin(arrival{frame: frame}); last {
				return
			}
			continue
		}
		c.countQueued()
		select {
		case c.frames <- arrival{frame: frame}:
		case <-c.life.Done():
			giveBuffer(frame)
			return
		}
	}
}

// countQueued is called before a request is queued for handleRequests.
func (c *Conn) countQueued() {
	if c.queued.Add(1) > 1 {
		c.tellBehind()
	}
}

// tellBehind puts a token into behind, if there is none.
func (c *Conn) tellBehind() {
	select {
	case c.behind <- struct{}{}:
	default:
	}
}

// readEnded ends the context of the handlers, which wait on behalf of a client that has gone.
// Requests that have arrived whole are still begun and answered, for drainTime: a producer with
// acks=0 may well send and leave. If it leaves answers unread, that is a reset.
func (c *Conn) readEnded(err error) {
	_, oversized := errors.AsType[*FrameError](err)
	died := errno.Is(err, syscall.ECONNRESET) || errors.Is(err, io.ErrUnexpectedEOF)
	if !errors.Is(err, io.EOF) && c.life.Err() == nil {
		level := slog.LevelWarn
		if died || errors.Is(err, errIdle) {
			level = slog.LevelDebug // there is nothing to repair here
		}
		c.log(level, "connection broke", "error", err)
	}
	if !errors.Is(err, io.EOF) && !died && !oversized {
		c.end()
		return
	}
	p := new(draining)
	p.ctx, p.cancel = context.WithTimeout(c.life, drainTime)
	c.draining.Store(p)
	c.cancel()
}

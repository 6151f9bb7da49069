package wire

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"syscall"

	"github.com/brokersim/brokersim/internal/base/errno"
)

// readAhead reads frames ahead of the handler, so it notices immediately when the client disconnects. It handles a
// non-blocking request (ServerConfig.Prompt) itself if no earlier request is queued or being handled, which saves
// waking another goroutine.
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
				c.rejectLength(e, *head, r)
			}
			c.readEnded(err)
			return
		}
		if c.queued.Load() == 0 && !c.muted() && c.server.mayHandleInline(*frame) {
			if last := c.begin(incoming{frame: frame}); last {
				return
			}
			continue
		}
		c.countQueued()
		select {
		case c.frames <- incoming{frame: frame}:
		case <-c.life.Done():
			putBuffer(frame)
			return
		}
	}
}

// countQueued is called before a request is queued for handleRequests.
func (c *Conn) countQueued() {
	if c.queued.Add(1) > 1 {
		c.signalNextRequest()
	}
}

// signalNextRequest notifies the running handler that another request is waiting (see Conn.Behind). It never blocks.
func (c *Conn) signalNextRequest() {
	select {
	case c.nextRequest <- struct{}{}:
	default:
	}
}

// readEnded cancels the handlers' context after the client has disconnected. Requests that arrived completely are
// still handled for drainTime, because a producer with acks=0 may send and close immediately. That includes a
// connection reset, which occurs if the client closes with unread responses.
func (c *Conn) readEnded(err error) {
	_, oversized := errors.AsType[*FrameError](err)
	died := errno.Is(err, syscall.ECONNRESET) || errors.Is(err, io.ErrUnexpectedEOF)
	if !errors.Is(err, io.EOF) && c.life.Err() == nil {
		level := slog.LevelWarn
		if died || errors.Is(err, errIdle) {
			level = slog.LevelDebug // a routine disconnect, not worth a warning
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

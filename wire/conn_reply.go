package wire

import (
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/base/wording"
)

// finishLater hands a reply to the writer goroutine, or to a goroutine of its own if it is OutOfOrder.
func (c *Conn) finishLater(p pendingReply) {
	if p.OutOfOrder && p.Later != nil {
		c.outOfOrder <- struct{}{}
		own := p // only this copy goes to the heap
		c.waiting.Go(func() {
			c.finish(&own)
			<-c.outOfOrder
		})
		return
	}
	c.outstanding.Add(1)
	c.replies <- p // the writer takes every reply, even after a failure
}

// writeReplies writes the replies in order, and closes the connection after the last one. After a
// failure it writes nothing more, but still waits for every reply and releases it.
func (c *Conn) writeReplies() {
	defer c.Close()
	for p := range c.replies {
		c.finish(&p)
		c.outstanding.Add(-1)
	}
	c.waiting.Wait()
}

// finish waits for the response of a reply, writes it, and releases the reply.
func (c *Conn) finish(p *pendingReply) {
	resp := p.Response
	if p.Later != nil {
		resp = p.Later()
	}
	switch {
	case p.None || c.life.Err() != nil:
	case resp == nil:
		if !p.Close {
			c.log(slog.LevelWarn, "no response", "api", wording.APIName(p.header.Key))
			c.end()
		}
	case c.respondDirect(p, resp):
		return
	default:
		c.write(p.header, resp, p.Records)
	}
	if p.Release != nil {
		p.Release()
	}
	putBuffer(p.frame)
}

// write encodes a response and sends it, with a single call if the connection supports that.
func (c *Conn) write(h Header, resp kmsg.Response, records [][]slab.Span) {
	f := getResponseFrame()
	defer putResponseFrame(f)
	if err := f.write(h, resp, records); err != nil {
		c.log(slog.LevelError, "response not encoded", "api", wording.APIName(h.Key), "error", err)
		c.Close()
		return
	}
	c.writeSlot <- struct{}{}
	defer func() { <-c.writeSlot }()
	if c.last.Load() {
		c.nc.SetWriteDeadline(time.Now().Add(drainTime))
	}
	if err := f.send(c.nc); err != nil {
		if c.ctx.Err() == nil {
			c.log(slog.LevelDebug, "response not written", "api", wording.APIName(h.Key), "error", err)
		}
		c.Close()
	}
	c.idle.touch()
}

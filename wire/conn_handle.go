package wire

import (
	"context"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// handleRequests begins one request after the other until the frames end.
func (c *Conn) handleRequests() {
	defer func() {
		c.last.Store(true)
		c.nc.SetWriteDeadline(time.Now().Add(drainTime))
		close(c.replies)
	}()
	for in := range c.frames {
		c.awaitUnmuted()
		select {
		case <-c.behind: // it may stand for this request, which came before the last one was quite done
		default:
		}
		if c.queued.Load() > 1 {
			c.tellBehind()
		}
		if last := c.begin(in); last {
			return
		}
		c.queued.Add(-1)
	}
}

// begin passes a request to the handler and sees to it that the reply is written. last is true if
// no further request is to be begun.
func (c *Conn) begin(in arrival) (last bool) {
	ctx := c.ctx
	if ctx.Err() != nil {
		p := c.draining.Load()
		if p == nil || p.ctx.Err() != nil {
			giveBuffer(in.frame)
			return false
		}
		ctx = p.ctx
	}
	var p pending
	if in.parcel != nil {
		*c.request = Request{Header: in.parcel.header, Body: in.parcel.request, Conn: c}
		p = pending{c.server.cfg.Handler.Handle(ctx, c.request), in.parcel.header, in}
	} else {
		p = c.handle(ctx, in.frame)
	}
	if p.Mute > 0 {
		c.mutedUntil = time.Now().Add(p.Mute)
	}
	if p.Later == nil && c.owed.Load() == 0 {
		c.finish(&p)         // no earlier reply is outstanding, so the writer is not needed
		c.request.Body = nil // it may hold a large frame
	} else {
		c.request = new(Request) // the old one is the reply's
		c.finishLater(p)
	}
	return p.Close
}

// handle returns the reply to one frame. An error that has no answer closes the connection once all
// earlier requests are answered.
func (c *Conn) handle(ctx context.Context, frame *[]byte) pending {
	p := pending{Reply: Reply{Close: true}, arrival: arrival{frame: frame}}
	h, body, ok, err := parseHeader(*frame, c.clientID)
	p.header, c.clientID = h, h.ClientID
	if !ok {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.refuseHeader(*frame)
		return p
	}
	if low, high, ok := c.server.versions(h.Key); !ok || h.Version < low || h.Version > high {
		if h.Key != apiVersions {
			c.log(slog.LevelWarn, "unsupported request", "api", keyName(h.Key), "version", h.Version)
			c.refuseVersion(h, *frame, low, high, ok)
			return p
		}
		p.Reply = Reply{Response: unsupportedApiVersions(low, high)}
		p.header.Version = 0
		return p
	}
	if err != nil {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.refuseBody(h, err)
		return p
	}
	req, err := decodeBody(h, body)
	if err != nil {
		c.log(slog.LevelWarn, "malformed request", "error", err)
		c.refuseBody(h, err)
		return p
	}
	*c.request = Request{Header: h, Body: req, Conn: c, Size: len(*frame)}
	p.Reply = c.server.cfg.Handler.Handle(ctx, c.request)
	return p
}

// unsupportedApiVersions returns the answer to an ApiVersions request in an unknown version: it is
// sent in version 0 and names the range of versions to ask in (KIP-511).
func unsupportedApiVersions(low, high int16) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: apiVersions, MinVersion: low, MaxVersion: high}}
	return resp
}

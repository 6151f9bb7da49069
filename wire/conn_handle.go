package wire

import (
	"context"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/wording"
)

// handleRequests handles the queued requests in order until the channel is closed.
func (c *Conn) handleRequests() {
	defer func() {
		c.last.Store(true)
		c.nc.SetWriteDeadline(time.Now().Add(drainTime))
		close(c.replies)
	}()
	for in := range c.frames {
		c.awaitUnmuted()
		select {
		case <-c.nextRequest: // drop a signal that this request itself caused by arriving before the previous one had finished
		default:
		}
		if c.queued.Load() > 1 {
			c.signalNextRequest()
		}
		if last := c.begin(in); last {
			return
		}
		c.queued.Add(-1)
	}
}

// begin passes a request to the handler and arranges for the reply to be written. last is true if the connection
// must not handle further requests.
func (c *Conn) begin(in incoming) (last bool) {
	ctx := c.ctx
	if ctx.Err() != nil {
		p := c.draining.Load()
		if p == nil || p.ctx.Err() != nil {
			putBuffer(in.frame)
			return false
		}
		ctx = p.ctx
	}
	var p pendingReply
	if in.direct != nil {
		*c.request = Request{Header: in.direct.header, Body: in.direct.request, Conn: c}
		p = pendingReply{c.server.cfg.Handler.Handle(ctx, c.request), in.direct.header, in}
	} else {
		p = c.handle(ctx, in.frame)
	}
	if p.Mute > 0 {
		c.mutedUntil = time.Now().Add(p.Mute)
	}
	if p.Later == nil && c.outstanding.Load() == 0 {
		c.finish(&p)         // no earlier reply is outstanding, so the writer is not needed
		c.request.Body = nil // it may hold a large frame
	} else {
		c.request = new(Request) // the pending reply still uses the old one
		c.finishLater(p)
	}
	return p.Close
}

// handle decodes one frame and returns its reply. An error for which the protocol has no response closes the
// connection, after all earlier responses are written.
func (c *Conn) handle(ctx context.Context, frame *[]byte) pendingReply {
	p := pendingReply{Reply: Reply{Close: true}, incoming: incoming{frame: frame}}
	h, body, ok, err := parseHeader(*frame, c.clientID)
	p.header, c.clientID = h, h.ClientID
	if !ok {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.rejectHeader(*frame)
		return p
	}
	if low, high, ok := c.server.versions(h.Key); !ok || h.Version < low || h.Version > high {
		if h.Key != apiVersions {
			c.log(slog.LevelWarn, "unsupported request", "api", wording.APIName(h.Key), "version", h.Version)
			c.rejectVersion(h, *frame, low, high, ok)
			return p
		}
		p.Reply = Reply{Response: unsupportedApiVersions(low, high)}
		p.header.Version = 0
		return p
	}
	if err != nil {
		c.log(slog.LevelWarn, "garbage", "error", err)
		c.rejectBody(h, err)
		return p
	}
	req, err := decodeBody(h, body)
	if err != nil {
		c.log(slog.LevelWarn, "malformed request", "error", err)
		c.rejectBody(h, err)
		return p
	}
	*c.request = Request{Header: h, Body: req, Conn: c, Size: len(*frame)}
	p.Reply = c.server.cfg.Handler.Handle(ctx, c.request)
	return p
}

// unsupportedApiVersions returns the response to an ApiVersions request of an unknown version. It is sent in
// version 0 and lists the supported version range (KIP-511).
func unsupportedApiVersions(low, high int16) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: apiVersions, MinVersion: low, MaxVersion: high}}
	return resp
}

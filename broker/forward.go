package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// Bounds on how long an admin request may take, whatever timeout it asks for. There is a minimum because a very short
// timeout would only leave the outcome unknown.
const (
	minAdminWait     = time.Second
	maxAdminWait     = time.Minute
	defaultAdminWait = 30 * time.Second // for requests that name no timeout: Kafka's request.timeout.ms
	imageWait        = 5 * time.Second  // for this broker's own image to show the change
	responseWait     = time.Second / 2  // extra time for the response of a coordinator that uses the whole timeout
)

// forwarded adapts a function that forwards a request to the active coordinator to a handler. The function's context
// has the timeout that the client asks for, and outlives the connection, so the request is executed even if the
// client disconnects.
func forwarded[Q kmsg.Request](b *Broker, f func(context.Context, Q) kmsg.Response) handler[Q] {
	return func(_ context.Context, r *wire.Request, req Q) wire.Reply {
		ctx, cancel := context.WithTimeout(b.onBehalfOf(r.Conn), adminWait(req)+responseWait)
		defer cancel()
		return wire.Reply{Response: f(ctx, req)}
	}
}

func adminWait(req kmsg.Request) time.Duration {
	if t, ok := req.(kmsg.TimeoutRequest); ok {
		return min(max(minAdminWait, time.Duration(t.Timeout())*time.Millisecond), maxAdminWait)
	}
	return defaultAdminWait
}

// forwardUnchanged forwards a request as it is, and returns the coordinator's response.
func (b *Broker) forwardUnchanged(ctx context.Context, req kmsg.Request) kmsg.Response {
	resp, _ := forwardAdmin[kmsg.Response](ctx, b, req, req)
	return resp
}

// forwardAdmin sends toForward, which is the client's request req in the version that brokers forward, to the active
// coordinator. It returns the response in the client's version. If forwarding fails, ok is false, and the response
// has the error in every item of the request.
func forwardAdmin[R kmsg.Response](ctx context.Context, b *Broker, req, toForward kmsg.Request) (response R, ok bool) {
	resp, err := b.forward(ctx, toForward)
	if response, ok = resp.(R); ok {
		response.SetVersion(req.GetVersion())
		return response, true
	}
	code := kerr.RequestTimedOut.Code
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		b.cfg.Logger.Warn("an admin request failed", "api", kmsg.NameForKey(req.Key()), "error", err)
		code = wire.Code(err)
	}
	response, _ = wire.ErrorResponse(req, code).(R)
	return response, false
}

// awaitImage waits until this broker's own image contains the coordinator's change, so that the client's next request
// to this broker sees it. After imageWait it gives up, since the response is correct anyway.
func (b *Broker) awaitImage(ctx context.Context, applied func(*metadata.Image) bool) {
	ctx, cancel := context.WithTimeout(ctx, imageWait)
	defer cancel()
	if err := b.waitForImage(ctx, applied); err != nil {
		b.cfg.Logger.Warn("timed out waiting for this broker to apply a metadata change", "error", err)
	}
}

// A forwardedRequest is a client's request in an Envelope. The coordinator executes it only once, even if it is sent
// again. The broker waits for the response as long as the coordinator is alive.
type forwardedRequest struct{ *kmsg.EnvelopeRequest }

// forward sends a client's request, whose version must be set, to the active coordinator, and returns
// its response (KIP-590). The whole request, including its header, travels inside an Envelope, and so
// does its response. forward tries until ctx ends, and then returns metadata.ErrBrokerNotAvailable; req
// may still have been executed. If ctx comes from onBehalfOf, the coordinator authorizes req.
func (b *Broker) forward(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	frame := wire.AppendRequest(nil, wire.Header{}, req) // an envelope holds one request, so no correlation id is needed
	envelope := kmsg.NewPtrEnvelopeRequest()
	envelope.RequestData = frame[4:]
	if client, ok := ctx.Value(forwardedForKey{}).(acl.Client); ok {
		permit.PutClient(envelope, client)
	}
	resp, err := b.requests.Do(ctx, forwardedRequest{envelope})
	if err != nil {
		return nil, err
	}
	r, ok := resp.(*kmsg.EnvelopeResponse)
	if !ok {
		return nil, fmt.Errorf("%w: unexpected response %T to an Envelope", metadata.ErrUnknownServer, resp)
	}
	switch err := wire.Err(r.ErrorCode); {
	case errors.Is(err, metadata.ErrStaleBrokerEpoch):
		// The broker registered again while it waited. An earlier copy of the request may have been executed.
		return nil, fmt.Errorf("%w: forwarding %s: %w", metadata.ErrRequestTimedOut, kmsg.NameForKey(req.Key()), err)
	case err != nil:
		return nil, fmt.Errorf("forwarding %s: %w", kmsg.NameForKey(req.Key()), err)
	}
	response := req.ResponseKind()
	response.SetVersion(req.GetVersion())
	if _, err := wire.DecodeResponse(r.ResponseData, response); err != nil {
		return nil, fmt.Errorf("%w: decoding the response in an Envelope: %w", metadata.ErrUnknownServer, err)
	}
	return response, nil
}

package groups

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A relay is a request of a group on its way to the active coordinator and back.
type relay struct {
	groups  *Groups
	shard   *shard
	channel Channel
	client  *string // the client's id
	wire.Relay
}

// relay returns the relay for a client's request to a group of the shard.
func (g *Groups) relay(s *shard, channel Channel, r *wire.Request) relay {
	return relay{groups: g, shard: s, channel: channel, client: r.ClientID, Relay: wire.Relay{
		Broker: g.cfg.ID, LeaderEpoch: s.Epoch, ClientHost: hostOf(r.Conn.RemoteAddr()),
	}}
}

// hostOf returns the host of a client's address as Kafka shows it: "/127.0.0.1". For a client with a
// link of its own it is the link's host, "/client-ann", over TCP as well as in memory.
func hostOf(addr net.Addr) string {
	if link, ok := addr.(interface{ HostName() string }); ok {
		return "/" + link.HostName()
	}
	host, _, err := net.SplitHostPort(addr.String())
	if err != nil {
		host = addr.String()
	}
	return "/" + host
}

// do has the active coordinator answer req. It returns the answer once this broker has replayed
// what the answer shows, still leads, and breaks no promise. It tries until ctx or the leadership
// ends; even then the request may have been carried out.
func (r relay) do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if guard.LeadsBeforeAnswer.Holds() {
		defer context.AfterFunc(r.shard.Context, cancel)()
	}
	r.shard.endPromise(req)
	env := kmsg.NewPtrEnvelopeRequest()
	env.RequestData = wire.AppendRequest(nil, wire.Header{ClientID: r.client}, req)[4:]
	wire.PutRelay(env, r.Relay)
	resp, err := r.channel.Do(ctx, env)
	if over := r.shard.Err(); over != nil && guard.LeadsBeforeAnswer.Holds() {
		return nil, over
	}
	if err != nil {
		// Not %w: clients of groups do not know the error of a channel that found nobody.
		return nil, fmt.Errorf("%w: %s", metadata.ErrCoordinatorNotAvailable, err.Error())
	}
	answer, shown, err := relayedAnswer(req, resp)
	if err != nil {
		return nil, err
	}
	replayed := func(im *metadata.Image) bool { return im.Offset() >= shown || !guard.ReplayBeforeAnswer.Holds() }
	if err := r.groups.cfg.Until(ctx, replayed); err != nil {
		return nil, fmt.Errorf("%w: replaying up to metadata offset %d: %w", metadata.ErrCoordinatorNotAvailable, shown, err)
	}
	if err := r.shard.awaitFenced(ctx); err != nil {
		return nil, err
	}
	if sync, ok := answer.(*kmsg.SyncGroupResponse); ok && sync.ErrorCode == 0 {
		err := r.shard.awaitPromise(ctx, req.(*kmsg.SyncGroupRequest))
		if over := r.shard.Err(); over != nil && guard.LeadsBeforeAnswer.Holds() {
			return nil, over
		}
		if err != nil {
			return nil, err
		}
	}
	return answer, nil
}

// errOutOfPatience ends a relay that has taken too long.
var errOutOfPatience = errors.New("the active coordinator does not answer")

// doWithin is do, but fails with errOutOfPatience after patience. If that is 0, it goes on for as
// long as the broker may confirm alone. After that, the client must look for another one.
func (r relay) doWithin(ctx context.Context, req kmsg.Request, patience time.Duration) (kmsg.Response, error) {
	if patience == 0 {
		ctx, cancel := r.groups.whileItMayConfirmAlone(ctx)
		defer cancel()
		return r.do(ctx, req)
	}
	within, cancel := context.WithTimeoutCause(ctx, patience, errOutOfPatience)
	defer cancel()
	resp, err := r.do(within, req)
	if err != nil && ctx.Err() == nil && errors.Is(context.Cause(within), errOutOfPatience) {
		return nil, errOutOfPatience
	}
	return resp, err
}

// relayedAnswer takes an answer out of its envelope, with the metadata offset up to which it shows
// facts.
func relayedAnswer(req kmsg.Request, resp kmsg.Response) (answer kmsg.Response, shown int64, err error) {
	env, ok := resp.(*kmsg.EnvelopeResponse)
	if !ok {
		return nil, 0, fmt.Errorf("%w: %T answers an envelope", metadata.ErrUnknownServer, resp)
	}
	if err := wire.Err(env.ErrorCode); err != nil {
		return nil, 0, fmt.Errorf("relaying %s: %w", kmsg.NameForKey(req.Key()), err)
	}
	if shown, err = wire.ShownUpTo(env); err != nil {
		return nil, 0, err
	}
	answer = req.ResponseKind()
	answer.SetVersion(req.GetVersion())
	if _, err := wire.DecodeResponse(env.ResponseData, answer); err != nil {
		return nil, 0, fmt.Errorf("%w: a relayed answer: %w", metadata.ErrUnknownServer, err)
	}
	return answer, shown, nil
}

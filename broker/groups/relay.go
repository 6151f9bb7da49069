package groups

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/kafka/heartbeat"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A relay forwards one group request to the active coordinator and returns the response.
type relay struct {
	groups  *Groups
	shard   *shard
	channel Channel
	client  *string    // the client's id
	sender  acl.Client // the zero value if ACLs do not apply to the client
	wire.Relay

	initialized map[metadata.UUID]int32 // only for a heartbeat of a strict share group
}

// relay returns the relay for a client's request to a group of the shard.
func (g *Groups) relay(s *shard, channel Channel, r *wire.Request) relay {
	var sender acl.Client
	if secured, ok := r.Conn.Authenticator().(interface{ ACLClient() acl.Client }); ok {
		sender = secured.ACLClient()
	}
	return relay{groups: g, shard: s, channel: channel, client: r.ClientID, sender: sender, Relay: wire.Relay{
		Broker: g.cfg.ID, LeaderEpoch: s.Epoch, ClientHost: hostOf(r.Conn.RemoteAddr()), Sequence: g.received.Add(1),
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

// do sends req to the active coordinator. It returns the response once this broker has replayed the group
// metadata that the response reflects, still leads the partition, and would violate no member lease. It retries
// until ctx or the leadership ends; even then the request may have been executed.
func (r relay) do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if guard.LeadsBeforeResponse.Holds() {
		defer context.AfterFunc(r.shard.Context, cancel)()
	}
	r.shard.releaseLeases(req)
	env := kmsg.NewPtrEnvelopeRequest()
	env.RequestData = wire.AppendRequest(nil, wire.Header{ClientID: r.client}, req)[4:]
	wire.PutRelay(env, r.Relay)
	permit.PutClient(env, r.sender)
	heartbeat.PutInitialized(env, r.initialized)
	resp, err := r.channel.Do(ctx, env)
	if over := r.shard.Err(); over != nil && guard.LeadsBeforeResponse.Holds() {
		return nil, over
	}
	if err != nil {
		// Not %w: group clients do not expect BROKER_NOT_AVAILABLE, the error when no coordinator is reachable.
		return nil, fmt.Errorf("%w: %s", metadata.ErrCoordinatorNotAvailable, err.Error())
	}
	response, metadataOffset, err := unwrapResponse(req, resp)
	if err != nil {
		return nil, err
	}
	replayed := func(im *metadata.Image) bool {
		return im.Offset() >= metadataOffset || !guard.ReplayBeforeResponse.Holds()
	}
	if err := r.groups.cfg.Until(ctx, replayed); err != nil {
		return nil, fmt.Errorf("%w: replaying up to metadata offset %d: %w", metadata.ErrCoordinatorNotAvailable, metadataOffset, err)
	}
	if err := r.shard.awaitEarlierCommits(ctx); err != nil {
		return nil, err
	}
	if sync, ok := response.(*kmsg.SyncGroupResponse); ok && sync.ErrorCode == 0 {
		err := r.shard.awaitLeases(ctx, req.(*kmsg.SyncGroupRequest))
		if over := r.shard.Err(); over != nil && guard.LeadsBeforeResponse.Holds() {
			return nil, over
		}
		if err != nil {
			return nil, err
		}
	}
	return response, nil
}

// errRelayTimeout is the error of a relay that has timed out.
var errRelayTimeout = errors.New("the active coordinator does not respond")

// doWithin is like do, but fails with errRelayTimeout after timeout. If timeout is 0, it waits for as long as
// mayConfirmAlone succeeds. After that, the client must look up the group coordinator again.
func (r relay) doWithin(ctx context.Context, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	if timeout == 0 {
		ctx, cancel := r.groups.whileItMayConfirmAlone(ctx)
		defer cancel()
		return r.do(ctx, req)
	}
	within, cancel := context.WithTimeoutCause(ctx, timeout, errRelayTimeout)
	defer cancel()
	resp, err := r.do(within, req)
	if err != nil && ctx.Err() == nil && errors.Is(context.Cause(within), errRelayTimeout) {
		return nil, errRelayTimeout
	}
	return resp, err
}

// unwrapResponse decodes the response inside an Envelope response. It also returns the offset of the metadata
// log up to which the response reflects group metadata.
func unwrapResponse(req kmsg.Request, resp kmsg.Response) (response kmsg.Response, metadataOffset int64, err error) {
	env, ok := resp.(*kmsg.EnvelopeResponse)
	if !ok {
		return nil, 0, fmt.Errorf("%w: unexpected response %T to Envelope", metadata.ErrUnknownServer, resp)
	}
	if err := wire.Err(env.ErrorCode); err != nil {
		return nil, 0, fmt.Errorf("relaying %s: %w", kmsg.NameForKey(req.Key()), err)
	}
	if metadataOffset, err = wire.MetadataOffsetOf(env); err != nil {
		return nil, 0, err
	}
	response = req.ResponseKind()
	response.SetVersion(req.GetVersion())
	if _, err := wire.DecodeResponse(env.ResponseData, response); err != nil {
		return nil, 0, fmt.Errorf("%w: decoding a relayed response: %w", metadata.ErrUnknownServer, err)
	}
	return response, metadataOffset, nil
}

package broker

// This file emits events when a client uses a feature that this cluster does not support. They help the user, because
// some clients hang in that case and others report an error that does not name the reason.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/openfiles"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// maxIdle is Kafka's default of connections.max.idle.ms.
const maxIdle = 10 * time.Minute

// maxReportedClientID is how many bytes of a client id an event includes.
const maxReportedClientID = 100

// MaxIdle implements [wire.ExtendedHandler]. Only the connections of clients are closed, and by default only with Strict.
func (b *Broker) MaxIdle(listener string) time.Duration {
	switch c := b.cfg.config(); {
	case listener == metadata.InternalListener:
		return 0
	case c.MaxIdle == 0 && c.Strict:
		return maxIdle
	default:
		return max(0, c.MaxIdle)
	}
}

// Refused implements [wire.ExtendedHandler]: it emits an event that reports the rejected request.
func (b *Broker) Refused(c *wire.Conn, r wire.Rejection) {
	address := c.RemoteAddr().String()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	client, id := address, ""
	if r.ClientID != nil && *r.ClientID != "" {
		id = (*r.ClientID)[:min(len(*r.ClientID), maxReportedClientID)]
		client = fmt.Sprintf("%s (%s)", address, id)
	}
	b.cfg.Observer.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: b.node, Part: -1, Once: event.RefusalKey(host, id, r.What),
		Data: map[string]any{"client": client, "what": r.What, "why": r.Why},
	})
}

// reportAcceptBlocked emits an event when a listener temporarily cannot accept connections.
func (b *Broker) reportAcceptBlocked(err error) {
	why := err.Error()
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		why = openfiles.Explain(errno).Error()
	}
	b.cfg.Observer.Events.Emit(event.Event{
		Kind: event.ClientsWait, Node: b.node, Part: -1, Once: event.ClientsWaitKey(why), Data: map[string]any{"why": why},
	})
}

// maxMetadataWriteBytes limits the size of a request that becomes an entry of the metadata log. Replicating a much
// larger entry takes so long that the coordinator nodes consider each other dead.
const maxMetadataWriteBytes = 8 << 20

// rejectTooLarge rejects a request that is larger than maxMetadataWriteBytes.
func (b *Broker) rejectTooLarge(r *wire.Request) wire.Reply {
	b.Refused(r.Conn, wire.Rejection{
		ClientID: r.ClientID, What: "an oversized " + kmsg.NameForKey(r.Key) + " request",
		Why: fmt.Sprintf("it has %d bytes, and %d are allowed; send several requests", r.Size, maxMetadataWriteBytes),
	})
	return reject(r, kerr.PolicyViolation.Code)
}

// reportUnsupported emits an event if the request belongs to an unsupported feature.
func (b *Broker) reportUnsupported(r *wire.Request) {
	if what, why := unsupportedFeature(r.Body); what != "" && !b.isEnabled(what) {
		b.Refused(r.Conn, wire.Rejection{ClientID: r.ClientID, What: what, Why: why})
	}
}

// memberHeartbeat returns the handler for the heartbeats of one type of server-side group. It emits an event if
// such groups are off. ConsumerGroupDescribe is not reported, because clients try it first for every group.
func (b *Broker) memberHeartbeat(t consumergroup.Type) handler[kmsg.Request] {
	return func(ctx context.Context, r *wire.Request, req kmsg.Request) wire.Reply {
		if err := b.groups.CheckProtocol(t); err != nil {
			b.Refused(r.Conn, wire.Rejection{ClientID: r.ClientID, What: "a " + t.String() + " group's heartbeat", Why: err.Error()})
		}
		return b.groups.MemberHeartbeat(ctx, r, req)
	}
}

// isEnabled reports whether an option of the cluster has turned on a feature that unsupportedFeature names.
func (b *Broker) isEnabled(feature string) bool {
	return feature == aclFeature && b.cfg.Security.HasAuthorizer() || feature == scramFeature && (b.cfg.Security.HasSASL() || b.cfg.config().Strict)
}

// The features that a cluster has only with an option.
const (
	aclFeature   = "ACLs"
	scramFeature = "SCRAM credentials"
)

// These reasons appear both in events and in the error messages of responses.
const (
	noAuthentication = "this cluster does not use authentication"
	noAuthorizer     = "there is no authorizer here; every operation is allowed"
	staticQuorum     = "the coordinator nodes are fixed; choose their number when the cluster is made"
)

// unsupportedFeature returns the unsupported feature that a request belongs to, and advice for the user; "" if there
// is none.
func unsupportedFeature(req kmsg.Request) (what, why string) {
	switch req := req.(type) {
	case *kmsg.SASLHandshakeRequest, *kmsg.SASLAuthenticateRequest:
		return "SASL", "this listener does not use SASL; set security.protocol=PLAINTEXT, or SSL if it has TLS"
	case *kmsg.StreamsGroupHeartbeatRequest, *kmsg.StreamsGroupDescribeRequest:
		return "group.protocol=streams", "there are no streams groups here; set group.protocol=classic"
	case *kmsg.DescribeACLsRequest, *kmsg.CreateACLsRequest, *kmsg.DeleteACLsRequest:
		return aclFeature, noAuthorizer
	case *kmsg.CreateDelegationTokenRequest, *kmsg.RenewDelegationTokenRequest, *kmsg.ExpireDelegationTokenRequest,
		*kmsg.DescribeDelegationTokenRequest:
		return "delegation tokens", "brokersim has none; use SCRAM or OAUTHBEARER"
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		if len(req.Upsertions) > 0 {
			return scramFeature, noAuthentication
		}
	case *kmsg.AddRaftVoterRequest, *kmsg.RemoveRaftVoterRequest, *kmsg.UnregisterControllerRequest:
		return "a change of the quorum", staticQuorum
	}
	return "", ""
}

var _ wire.ExtendedHandler = (*Broker)(nil)

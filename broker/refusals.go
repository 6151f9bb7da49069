package broker

// This file tells people what a client wants that this cluster does not have. Some clients wait for
// ever in such a case, and others report an error that does not name the reason.

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/openfiles"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// maxIdle is Kafka's default of connections.max.idle.ms.
const maxIdle = 10 * time.Minute

// longestID is how much of a client id is told, in bytes.
const longestID = 100

// MaxIdle implements [wire.Host]. Only Strict closes idle connections, and only those of clients.
func (b *Broker) MaxIdle(listener string) time.Duration {
	if listener != metadata.InternalListener && b.cfg.config().Strict {
		return maxIdle
	}
	return 0
}

// Refused implements [wire.Host]: it emits an event that tells of the refusal.
func (b *Broker) Refused(c *wire.Conn, r wire.Refusal) {
	address := c.RemoteAddr().String()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	client, id := address, ""
	if r.ClientID != nil && *r.ClientID != "" {
		id = (*r.ClientID)[:min(len(*r.ClientID), longestID)]
		client = fmt.Sprintf("%s (%s)", address, id)
	}
	b.cfg.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: b.node, Part: -1, Once: event.RefusalKey(host, id, r.What),
		Data: map[string]any{"client": client, "what": r.What, "why": r.Why},
	})
}

// clientsWait tells that no connection can be accepted for now.
func (b *Broker) clientsWait(err error) {
	why := err.Error()
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		why = openfiles.Explain(errno).Error()
	}
	b.cfg.Events.Emit(event.Event{
		Kind: event.ClientsWait, Node: b.node, Part: -1, Once: event.ClientsWaitKey(why), Data: map[string]any{"why": why},
	})
}

// maxDecided is the size of the largest request that becomes an entry of the metadata log, in bytes. While
// the coordinator nodes pass on a much larger one, they take each other for dead.
const maxDecided = 8 << 20

// refuseSize answers a request that is larger than that.
func (b *Broker) refuseSize(r *wire.Request) wire.Reply {
	b.Refused(r.Conn, wire.Refusal{
		ClientID: r.ClientID, What: kmsg.NameForKey(r.Key) + " for so much",
		Why: fmt.Sprintf("it has %d bytes, and %d are allowed; send several requests", r.Size, maxDecided),
	})
	return refusal(r, kerr.PolicyViolation.Code)
}

// reportMissing reports a request that is refused because it belongs to a feature that is missing.
func (b *Broker) reportMissing(r *wire.Request) {
	if what, why := missing(r.Body); what != "" {
		b.Refused(r.Conn, wire.Refusal{ClientID: r.ClientID, What: what, Why: why})
	}
}

// shareKey is the type of FindCoordinator's keys that name a share group.
const shareKey = 2

// Reasons that answers give, too.
const (
	noAuthentication = "nobody has to authenticate here"
	staticQuorum     = "the coordinator nodes are fixed; choose their number when the cluster is made"
)

// missing returns the missing feature that a request belongs to, and what to do about it; "" if it
// belongs to none. ConsumerGroupDescribe belongs to none: clients try it first for every group.
func missing(req kmsg.Request) (what, why string) {
	const (
		shareGroups = "share groups"
		noShares    = "there are only consumer groups here"
		onlyClassic = "groups have only the classic protocol here; set group.protocol=classic"
	)
	switch req := req.(type) {
	case *kmsg.SASLHandshakeRequest, *kmsg.SASLAuthenticateRequest:
		return "SASL", noAuthentication + "; set security.protocol=PLAINTEXT"
	case *kmsg.FindCoordinatorRequest:
		if req.CoordinatorType == shareKey {
			return shareGroups, noShares
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return "group.protocol=consumer", onlyClassic
	case *kmsg.ShareGroupHeartbeatRequest, *kmsg.ShareGroupDescribeRequest, *kmsg.DescribeShareGroupOffsetsRequest,
		*kmsg.AlterShareGroupOffsetsRequest, *kmsg.DeleteShareGroupOffsetsRequest:
		return shareGroups, noShares
	case *kmsg.StreamsGroupHeartbeatRequest, *kmsg.StreamsGroupDescribeRequest:
		return "group.protocol=streams", onlyClassic
	case *kmsg.DescribeACLsRequest, *kmsg.CreateACLsRequest, *kmsg.DeleteACLsRequest:
		return "ACLs", "there is no authorizer here; everybody may do everything"
	case *kmsg.CreateDelegationTokenRequest, *kmsg.RenewDelegationTokenRequest, *kmsg.ExpireDelegationTokenRequest,
		*kmsg.DescribeDelegationTokenRequest:
		return "delegation tokens", noAuthentication
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		if len(req.Upsertions) > 0 {
			return "SCRAM credentials", noAuthentication
		}
	case *kmsg.AddRaftVoterRequest, *kmsg.RemoveRaftVoterRequest, *kmsg.UnregisterControllerRequest:
		return "a change of the quorum", staticQuorum
	}
	return "", ""
}

var _ wire.Host = (*Broker)(nil)

package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles Envelope (58), version 0, in which a broker forwards a client's request and receives the response
// for the client (KIP-590). The envelope's own error is meant for the broker: NOT_CONTROLLER makes it try the next
// node. The broker adds a metadata.Origin, by which the coordinator recognizes a retry. If the envelope
// names a principal, the coordinator authorizes the request (authorization.go).

func (a *activeCoordinator) envelope(req *kmsg.EnvelopeRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.EnvelopeResponse)
	h, body, err := wire.DecodeRequest(req.RequestData)
	if err != nil {
		resp.ErrorCode = wire.Code(fmt.Errorf("%w: %w", metadata.ErrInvalidRequest, err))
		return resp
	}
	origin, known, err := wire.OriginOf(req)
	if err != nil {
		resp.ErrorCode = wire.Code(err)
		return resp
	}
	// A request without an origin is not deduplicated: every copy is executed.
	propose := func(c state.Request) (state.Result, error) {
		if !known {
			return a.n.propose(a.ctx, c)
		}
		return a.n.propose(a.ctx, state.DeduplicatedRequest{Origin: origin, Request: c})
	}
	var inner kmsg.Response
	if client, ok := permit.ClientOf(req); ok && a.n.cfg.Authorizer != nil {
		inner, err = a.executeFor(client, body, origin, propose)
	} else {
		inner, err = a.executeForwarded(body, origin.Broker, propose)
	}
	if err != nil {
		resp.ErrorCode = wire.Code(err)
		return resp
	}
	// The length at the start of the frame is left out, because the envelope has its own.
	resp.ResponseData = wire.AppendResponse(nil, h.CorrelationID, inner)[4:]
	return resp
}

// A proposer commits the command that a client's request leads to, and returns its result, or that of
// an earlier copy of the request.
type proposer func(state.Request) (state.Result, error)

// executeForwarded executes a client's request that a broker has forwarded. An error applies to the whole request.
func (a *activeCoordinator) executeForwarded(body kmsg.Request, from int32, propose proposer) (kmsg.Response, error) {
	switch req := body.(type) {
	case *kmsg.CreateTopicsRequest:
		return a.createTopics(req, a.withStorableNames(propose))
	case *kmsg.CreatePartitionsRequest:
		return a.createPartitions(req, propose)
	case *kmsg.DeleteTopicsRequest:
		return a.deleteTopics(req, propose)
	case *kmsg.ElectLeadersRequest:
		return a.electLeaders(req, propose)
	case *kmsg.DeleteGroupsRequest:
		return a.deleteGroup(req, propose)
	case *kmsg.AlterConfigsRequest, *kmsg.IncrementalAlterConfigsRequest:
		return a.alterConfigs(req, from, propose)
	case *kmsg.UpdateFeaturesRequest:
		return a.updateFeatures(req, propose)
	case *kmsg.AlterPartitionAssignmentsRequest:
		return reassign(req, propose)
	case *kmsg.ListPartitionReassignmentsRequest:
		return a.listReassignments(req)
	case *kmsg.AlterClientQuotasRequest:
		return alterQuotas(req, propose)
	case *kmsg.CreateACLsRequest:
		return createACLs(req, propose)
	case *kmsg.DeleteACLsRequest:
		return deleteACLs(req, propose)
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		return alterCredentials(req, propose)
	case *kmsg.UnregisterBrokerRequest:
		return unregister(req, propose)
	case *kmsg.DescribeQuorumRequest:
		return a.describeQuorum(req)
	}
	return nil, fmt.Errorf("%w: API key %d in an envelope", metadata.ErrUnsupportedVersion, body.Key())
}

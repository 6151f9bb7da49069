package coordinator

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles UnregisterBroker (64), forwarded in an Envelope. As in Kafka, the only condition is that the
// broker is registered. A broker that is still running finds out from its next heartbeat and stops.

func unregister(req *kmsg.UnregisterBrokerRequest, propose proposer) (kmsg.Response, error) {
	_, err := propose(state.UnregisterBroker{ID: req.BrokerID})
	if err != nil && !errors.Is(err, metadata.ErrBrokerIDNotRegistered) {
		return nil, err
	}
	resp := req.ResponseKind().(*kmsg.UnregisterBrokerResponse)
	resp.ErrorCode, resp.ErrorMessage = wire.Code(err), wire.Message(err)
	return resp, nil
}

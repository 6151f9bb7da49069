package coordinator

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// UnregisterBroker (64), in an Envelope. As in Kafka, the broker only has to be known. One that still
// runs learns of it from its next heartbeat, and ends.

func unregister(req *kmsg.UnregisterBrokerRequest, propose proposer) (kmsg.Response, error) {
	_, err := propose(state.UnregisterBroker{ID: req.BrokerID})
	if err != nil && !errors.Is(err, metadata.ErrBrokerIDNotRegistered) {
		return nil, err
	}
	resp := req.ResponseKind().(*kmsg.UnregisterBrokerResponse)
	resp.ErrorCode, resp.ErrorMessage = wire.Code(err), wire.Message(err)
	return resp, nil
}

package coordinator

import (
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/wire"
)

// This file handles AllocateProducerIds (67), version 0. It returns a block of producer ids that no other broker gets
// (KIP-730). If the response is lost, the block is never used.

const producerIDBlock = 1000

// maxFirstProducerID limits the random first producer id, so that most of the id range remains available.
const maxFirstProducerID = 1 << 52

func (a *activeCoordinator) allocateProducerIDs(req *kmsg.AllocateProducerIDsRequest) kmsg.Response {
	cmd := state.AllocateProducerIDs{Broker: req.BrokerID, BrokerEpoch: req.BrokerEpoch, Count: producerIDBlock}
	if a.n.cfg.RandomIDs {
		cmd.From = rand.Int64N(maxFirstProducerID)
	}
	r, err := a.n.propose(a.ctx, cmd)
	if err != nil {
		return wire.ErrorResponse(req, wire.Code(err))
	}
	resp := req.ResponseKind().(*kmsg.AllocateProducerIDsResponse)
	resp.ProducerIDStart, resp.ProducerIDLen = r.FirstProducerID, producerIDBlock
	return resp
}

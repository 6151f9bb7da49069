package broker

// DescribeCluster (key 60), versions 0 to 2: the cluster's id and its brokers, with the addresses
// of the listener that the request came on.
//
// The coordinator nodes (endpoint type 2) are not described. As in Kafka, a client must ask them directly,
// and a broker returns MISMATCHED_ENDPOINT_TYPE.
//
// Version 1 adds the endpoint type, and 2 the option to list fenced brokers.

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/wire"
)

// The kinds of endpoints that DescribeCluster can be asked for.
const (
	brokerEndpoints     int8 = 1
	controllerEndpoints int8 = 2
)

func (b *Broker) describeCluster(_ context.Context, r *wire.Request, req *kmsg.DescribeClusterRequest) wire.Reply {
	resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
	im := b.Image()
	resp.ClusterID, resp.EndpointType = b.cfg.ClusterID, brokerEndpoints
	resp.Brokers = []kmsg.DescribeClusterResponseBroker{}
	switch req.EndpointType {
	case brokerEndpoints:
	case controllerEndpoints:
		resp.ErrorCode, resp.ErrorMessage = kerr.MismatchedEndpointType.Code, kmsg.StringPtr("this is a broker")
		return wire.Reply{Response: resp}
	default:
		message := fmt.Sprintf("endpoint type %d is not known", req.EndpointType)
		resp.ErrorCode, resp.ErrorMessage = kerr.UnsupportedEndpointType.Code, &message
		return wire.Reply{Response: resp}
	}
	for _, broker := range im.Brokers() {
		e, ok := broker.Endpoint(r.Conn.Listener())
		if !ok || broker.Fenced && !req.IncludeFencedBrokers {
			continue
		}
		resp.Brokers = append(resp.Brokers, kmsg.DescribeClusterResponseBroker{
			NodeID: broker.ID, Host: e.Host, Port: e.Port, Rack: hosted.RackOf(broker), IsFenced: broker.Fenced,
		})
	}
	resp.ControllerID = controllerID(b.cfg.ID, im)
	if req.IncludeClusterAuthorizedOperations {
		resp.ClusterAuthorizedOperations = clusterOperations
	}
	return wire.Reply{Response: resp}
}

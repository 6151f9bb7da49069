package rocketmq

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// A rejection is an error that no retry can fix. The gateway reports it in the response and in an event.
type rejection struct {
	code      int32
	what, why string
}

func (r *rejection) Error() string { return fmt.Sprintf("brokersim rejected %s: %s", r.what, r.why) }

func illegalMessage(format string, args ...any) error {
	return &rejection{remoting.IllegalMessage, "a RocketMQ message", fmt.Sprintf(format, args...)}
}

func sqlFilter() error {
	return &rejection{remoting.BadFilter, "a RocketMQ SQL filter", "SQL92 filters are not supported; filter by tag"}
}

// unsupported returns the rejection of a request that the gateway does not implement.
func unsupported(code int32) error {
	what, why := "RocketMQ request "+remoting.RequestName(code), "it is not supported; administer the cluster with brokersim or Kafka's tools"
	switch code {
	case 400, 401, 200050, 200051, 200052, 200053, 200054, 200055, 200056, 200151:
		what, why = "RocketMQ pop consumption", "it is not supported; let the clients balance the queues, which is their default"
	case 324, 325:
		what, why = "RocketMQ request and reply", "it is not supported; send the reply to an ordinary topic"
	case remoting.RecallMessage:
		what, why = "the recall of a RocketMQ message", "it is not supported; let the consumer ignore the message"
	}
	return &rejection{remoting.NotSupported, what, why}
}

func sharedGroup(group string) error {
	why := "Kafka consumers are members of a group with that name; give each kind of consumer its own group"
	return &rejection{remoting.SystemError, fmt.Sprintf("a change to the offsets of RocketMQ group %q", group), why}
}

func forbidden(what, why string) error { return &rejection{remoting.NoPermission, what, why} }

func noQueue(q queue, queues int) error {
	why := fmt.Sprintf("the topic has the queues 0 to %d", queues-1)
	return &rejection{remoting.SystemError, fmt.Sprintf("queue %d of RocketMQ topic %s", q.id, q.topic), why}
}

package rocketmq

import (
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// Topics have RocketMQ's names everywhere in this package, except in requests to the brokers and in events.
const (
	retryPrefix      = "%RETRY%"
	deadLetterPrefix = "%DLQ%"
	// templateTopic is the topic whose route a producer uses for a topic that does not exist yet.
	templateTopic  = "TBW102"
	templateQueues = 8
	// abandonedTopic receives the half messages that no producer has decided.
	abandonedTopic = "TRANS_CHECK_MAX_TIME_TOPIC"
	// PendingTopic holds the delayed and half messages. It is compacted and has one partition.
	PendingTopic = "__rocketmq_pending"

	brokerName = "broker-a"
)

// A queue is one partition of a topic.
type queue struct {
	topic string
	id    int32
}

// kafkaName returns the name of a topic in the cluster. Kafka's names have no "%", and RocketMQ's have no ".".
func kafkaName(topic string) string { return strings.ReplaceAll(topic, "%", ".") }

// checkTopic rejects a name that clients may not use.
func checkTopic(topic string) error {
	illegal := func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '%' || r == '_' || r == '-')
	}
	why := ""
	switch {
	case topic == "" || len(topic) > remoting.MaxTopicBytes:
		why = fmt.Sprintf("a name has between 1 and %d characters", remoting.MaxTopicBytes)
	case strings.ContainsFunc(topic, illegal) || topic == "%" || topic == "%%":
		why = `use letters, digits, "_", "-" and "%", which stands for the "." of a Kafka topic`
	case strings.HasPrefix(topic, "__"):
		why = `names that begin with "__" belong to the cluster`
	default:
		return nil
	}
	return &rejection{remoting.NoSuchTopic, fmt.Sprintf("RocketMQ topic %.130q", topic), why}
}

// maxGroupBytes is the length of the longest group name, as in RocketMQ.
const maxGroupBytes = 255

func checkGroup(group string) error {
	if group == "" || len(group) > maxGroupBytes {
		return &rejection{remoting.SystemError, "a RocketMQ group name", fmt.Sprintf("a name has between 1 and %d characters", maxGroupBytes)}
	}
	return nil
}

// A physical offset lets a consumer name a message that it sends back. From the top, it has a zero bit, a bit that is
// set if the message is in the group's retry topic, 16 bits for the queue, and 46 for the offset.
const (
	offsetBits = 46
	maxQueues  = 1 << 16
	retryBit   = 1 << 62
)

func physicalOffset(q queue, offset int64, group string) int64 {
	physical := int64(q.id)<<offsetBits | offset
	if q.topic == retryPrefix+group {
		physical |= retryBit
	}
	return physical
}

// locate is the inverse of physicalOffset. topic is the topic to which the message was first sent.
func locate(physical int64, topic, group string) (q queue, offset int64) {
	if physical&retryBit != 0 {
		topic = retryPrefix + group
	}
	return queue{topic, int32(physical >> offsetBits & (maxQueues - 1))}, physical & (1<<offsetBits - 1)
}

package rocketmq

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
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

	// SettingsTopic holds what an operator has set for topics and groups. It is like PendingTopic, but is created on demand.
	SettingsTopic = "__rocketmq_settings"

	brokerName  = "broker-a"
	clusterName = "DefaultCluster"
	regionName  = "DefaultRegion"
)

// A queue is one partition of a topic.
type queue struct {
	topic string
	id    int32
}

// barInKafka stands for "|" in the name of a Kafka topic.
const barInKafka = ".7C."

// kafkaName returns the name of a topic in the cluster. Kafka's names have no "%" and no "|", and RocketMQ's have no ".".
func kafkaName(topic string) string {
	return strings.ReplaceAll(strings.ReplaceAll(topic, "%", "."), "|", barInKafka)
}

// rocketName is the inverse of kafkaName.
func rocketName(topic string) string {
	return strings.ReplaceAll(strings.ReplaceAll(topic, barInKafka, "|"), ".", "%")
}

// maxKafkaNameBytes is the length of the longest name of a Kafka topic.
const maxKafkaNameBytes = 249

// checkTopic rejects a name that clients may not use.
func checkTopic(topic string) error {
	illegal := func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("%_-|", r))
	}
	ofGroup := strings.HasPrefix(topic, retryPrefix) || strings.HasPrefix(topic, deadLetterPrefix)
	why := ""
	switch {
	case topic == "" || len(topic) > remoting.MaxTopicBytes && !ofGroup:
		why = fmt.Sprintf("a name has between 1 and %d characters", remoting.MaxTopicBytes)
	case len(kafkaName(topic)) > maxKafkaNameBytes:
		why = fmt.Sprintf(`the name of its Kafka topic, in which "|" takes four characters, would have more than %d; choose a shorter one`, maxKafkaNameBytes)
	case strings.ContainsFunc(topic, illegal) || topic == "%" || topic == "%%":
		why = `use letters, digits, "_", "-", "|" and "%", which stands for the "." of a Kafka topic`
	case strings.HasPrefix(topic, "__"):
		why = `names that begin with "__" belong to the cluster`
	default:
		return nil
	}
	return &rejection{remoting.NoSuchTopic, fmt.Sprintf("RocketMQ topic %.130q", topic), why}
}

// RocketMQ's system topics cannot be created, changed or deleted. Clients may send to the open ones.
var (
	closedSystemTopics = []string{
		abandonedTopic, "SCHEDULE_TOPIC_XXXX", "RMQ_SYS_TRANS_HALF_TOPIC", "RMQ_SYS_TRANS_OP_HALF_TOPIC",
		"SELF_TEST_TOPIC", "OFFSET_MOVED_EVENT",
	}
	openSystemTopics = []string{
		templateTopic, brokerName, clusterName, clusterName + "_REPLY_TOPIC",
		"RMQ_SYS_TRACE_TOPIC", "BenchmarkTest", "CHECKPOINT_TOPIC",
	}
)

func checkNoSystemTopic(topic string) error {
	if slices.Contains(closedSystemTopics, topic) || slices.Contains(openSystemTopics, topic) || strings.HasPrefix(topic, "rmq_sys_") {
		return &rejection{remoting.BadParameter, "a change of RocketMQ topic " + topic, "it is a system topic; choose another one"}
	}
	return nil
}

// maxGroupBytes is the length of the longest group name, as in RocketMQ.
const maxGroupBytes = 255

func checkGroup(group string) error {
	if group == "" || len(group) > maxGroupBytes {
		return &rejection{remoting.SystemError, "a RocketMQ group name", fmt.Sprintf("a name has between 1 and %d characters", maxGroupBytes)}
	}
	return nil
}

// A physical offset alone names a message, also after a restart. It is the sum of a base, which is a hash of the topic's
// id, and of the message's place in the topic: 16 bits for the queue, and 40 for the offset. So it needs no stored table,
// and a topic that is created again gets other numbers. The bases are spread over 62 bits: the chance that any two of n
// queues with m messages each share a number is about n²m/2⁶².
const (
	offsetBits = 40
	maxQueues  = 1 << 16
)

func physicalBase(topicID [16]byte) int64 {
	sum := sha256.Sum256(topicID[:])
	return int64(binary.BigEndian.Uint64(sum[:]) >> 2)
}

func (t *topicInfo) physicalOffset(queueID int32, offset int64) int64 {
	return t.base + int64(queueID)<<offsetBits + offset
}

// locate is the inverse of physicalOffset. ok is false if no message of the topic can have that number.
func (t *topicInfo) locate(physical int64) (queueID int32, offset int64, ok bool) {
	if physical < t.base || (physical-t.base)>>offsetBits >= int64(len(t.leaders)) {
		return 0, 0, false
	}
	place := physical - t.base
	return int32(place >> offsetBits), place & (1<<offsetBits - 1), true
}

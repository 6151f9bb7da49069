package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// TransactionVersion returns the transaction protocol that a request uses, which follows from its API version
// (KIP-890).
func TransactionVersion(req kmsg.Request) metadata.TransactionVersion {
	switch key, v := kmsg.Key(req.Key()), req.GetVersion(); {
	case key == kmsg.Produce && v >= 12, key == kmsg.AddPartitionsToTxn && v >= 4, key == kmsg.EndTxn && v >= 5, key == kmsg.TxnOffsetCommit && v >= 5:
		return metadata.TV2
	}
	return metadata.TV0
}

// tagExpectedTopic is a private tag of a topic in AddPartitionsToTxn and WriteTxnMarkers. Its value is an ExpectedTopic.
const tagExpectedTopic = 10_004

// ExpectedTopic holds the topic id and leader epoch that the sender expects, for requests whose standard fields carry only
// the topic name.
type ExpectedTopic struct {
	Topic       metadata.UUID
	LeaderEpoch int32 // of the partitions; -1: any
}

// PutExpectedTopic adds m to the tags of a topic.
func PutExpectedTopic(tags *kmsg.Tags, m ExpectedTopic) {
	e := metadata.Encoder{Buf: make([]byte, 0, 24)}
	e.UUID(m.Topic)
	e.Int(int64(m.LeaderEpoch))
	tags.Set(tagExpectedTopic, e.Buf)
}

// ExpectedTopicOf returns what PutExpectedTopic has added. Without that, the id is zero and the epoch -1.
func ExpectedTopicOf(tags *kmsg.Tags) ExpectedTopic {
	m, ok, err := readTag(tags, tagExpectedTopic, func(d *metadata.Decoder) ExpectedTopic { return ExpectedTopic{d.UUID(), d.Int32()} })
	if !ok || err != nil {
		return ExpectedTopic{LeaderEpoch: -1}
	}
	return m
}

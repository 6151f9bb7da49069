package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// TransactionVersion returns the protocol of transactions that a request speaks, which its version
// says (KIP-890).
func TransactionVersion(req kmsg.Request) metadata.TransactionVersion {
	switch key, v := kmsg.Key(req.Key()), req.GetVersion(); {
	case key == kmsg.Produce && v >= 12, key == kmsg.AddPartitionsToTxn && v >= 4, key == kmsg.EndTxn && v >= 5, key == kmsg.TxnOffsetCommit && v >= 5:
		return metadata.TV2
	}
	return metadata.TV0
}

// tagMeant is that of a topic in AddPartitionsToTxn and WriteTxnMarkers: a Meant.
const tagMeant = 10_004

// Meant says what a broker means by a topic that a request can only name.
type Meant struct {
	Topic       metadata.UUID
	LeaderEpoch int32 // of the partitions; -1: any
}

// PutMeant adds m to the tags of a topic.
func PutMeant(tags *kmsg.Tags, m Meant) {
	e := metadata.Encoder{Buf: make([]byte, 0, 24)}
	e.UUID(m.Topic)
	e.Int(int64(m.LeaderEpoch))
	tags.Set(tagMeant, e.Buf)
}

// MeantBy returns what PutMeant has added. Without that, the id is zero and the epoch -1.
func MeantBy(tags *kmsg.Tags) Meant {
	m, ok, err := readTag(tags, tagMeant, func(d *metadata.Decoder) Meant { return Meant{d.UUID(), d.Int32()} })
	if !ok || err != nil {
		return Meant{LeaderEpoch: -1}
	}
	return m
}

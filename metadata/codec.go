package metadata

import "github.com/brokersim/brokersim/internal/base/ordered"

// Version is the first byte of every encoding: of deltas, images and commands. It must be raised
// when the meaning of the bytes changes; the tests that compare with testdata/golden.txt fail then.
const Version = 1

// The tags of deltas. They are on disk, so new ones are only ever appended.
const (
	tagBrokerRegistered byte = iota + 1
	tagTopicCreated
	tagTopicDeleted
	tagTopicConfigured
	tagPartitionChanged
	tagProducerIDsAllocated
	tagGroupChanged
	tagResourceConfigured
	tagPartitionsCreated
	tagBrokerUnregistered
	tagQuotasChanged
	tagACLChanged
	tagCredentialChanged
)

// AppendDeltas appends the encoding of deltas to dst.
func AppendDeltas(dst []byte, deltas []Delta) []byte {
	e := Encoder{Buf: dst}
	e.Byte(Version)
	e.Len(len(deltas))
	for _, d := range deltas {
		d.encode(&e)
	}
	return e.Buf
}

// DecodeDeltas reads what AppendDeltas wrote, or returns ErrMalformed.
func DecodeDeltas(b []byte) ([]Delta, error) {
	d := NewDecoder(b)
	d.Version(Version)
	deltas := DecodeList(d, 2, decodeDelta)
	if err := d.End(); err != nil {
		return nil, err
	}
	return deltas, nil
}

func (d BrokerRegistered) encode(e *Encoder) {
	e.Byte(tagBrokerRegistered)
	e.Broker(d.Broker)
}

func (d BrokerUnregistered) encode(e *Encoder) {
	e.Byte(tagBrokerUnregistered)
	e.Int(int64(d.ID))
}

func (d TopicCreated) encode(e *Encoder) {
	e.Byte(tagTopicCreated)
	e.Topic(d.Topic)
}

func (d TopicDeleted) encode(e *Encoder) {
	e.Byte(tagTopicDeleted)
	e.UUID(d.ID)
}

func (d TopicConfigured) encode(e *Encoder) {
	e.Byte(tagTopicConfigured)
	e.UUID(d.ID)
	e.StringMap(d.Configs)
}

func (d PartitionChanged) encode(e *Encoder) {
	e.Byte(tagPartitionChanged)
	e.UUID(d.Topic)
	e.Int(int64(d.TopicIDPartition.Partition))
	e.Partition(d.State)
}

func (d PartitionsCreated) encode(e *Encoder) {
	e.Byte(tagPartitionsCreated)
	e.UUID(d.Topic)
	e.Len(len(d.Partitions))
	for _, p := range d.Partitions {
		e.Partition(p)
	}
}

func (d ProducerIDsAllocated) encode(e *Encoder) {
	e.Byte(tagProducerIDsAllocated)
	e.Int(d.Next)
}

func decodeDelta(d *Decoder) Delta {
	switch tag := d.Byte(); tag {
	case tagBrokerRegistered:
		return BrokerRegistered{Broker: d.Broker()}
	case tagTopicCreated:
		return TopicCreated{Topic: d.Topic()}
	case tagTopicDeleted:
		return TopicDeleted{ID: d.UUID()}
	case tagTopicConfigured:
		return TopicConfigured{ID: d.UUID(), Configs: d.StringMap()}
	case tagPartitionChanged:
		return PartitionChanged{TopicIDPartition: TopicIDPartition{Topic: d.UUID(), Partition: d.Int32()}, State: d.Partition()}
	case tagPartitionsCreated:
		return PartitionsCreated{Topic: d.UUID(), Partitions: DecodeList(d, 8, (*Decoder).Partition)}
	case tagProducerIDsAllocated:
		return ProducerIDsAllocated{Next: d.Int()}
	case tagGroupChanged:
		return decodeGroupChanged(d)
	case tagResourceConfigured:
		return decodeResourceConfigured(d)
	case tagBrokerUnregistered:
		return BrokerUnregistered{ID: d.Int32()}
	case tagQuotasChanged:
		return decodeQuotasChanged(d)
	case tagACLChanged:
		return ACLChanged{ACL: d.ACL(), Deleted: d.Bool()}
	case tagCredentialChanged:
		return d.CredentialChange()
	default:
		d.Fail("no delta has tag %d", tag)
		return nil
	}
}

// AppendTo appends the encoding of the image to dst. Equal images have the same encoding, regardless of the deltas
// that produced them.
func (im *Image) AppendTo(dst []byte) []byte {
	e := Encoder{Buf: dst}
	im.encodeSecurity(&e)
	e.Byte(Version)
	e.Int(im.offset)
	e.String(im.clusterID)
	e.Int(im.nextProducerID)
	brokers := im.Brokers()
	e.Len(len(brokers))
	for _, b := range brokers {
		e.Broker(b)
	}
	e.Len(im.TopicCount())
	for t := range im.Topics() {
		e.Topic(*t)
	}
	im.encodeGroups(&e)
	im.encodeConfigs(&e)
	im.encodeQuotas(&e)
	return e.Buf
}

// DecodeImage reads what AppendTo wrote, or returns ErrMalformed.
func DecodeImage(b []byte) (*Image, error) {
	d := NewDecoder(b)
	security := decodeSecurity(d)
	d.Version(Version)
	im := &Image{offset: d.Int(), clusterID: d.String(), nextProducerID: d.Int()}
	brokers := DecodeList(d, 20, (*Decoder).Broker)
	topics := DecodeList(d, 19, (*Decoder).Topic)
	im.decodeGroups(d)
	im.decodeConfigs(d)
	im.decodeQuotas(d)
	if err := d.End(); err != nil {
		return nil, err
	}
	for i, b := range brokers {
		if i > 0 && b.ID <= brokers[i-1].ID {
			d.Fail("broker %d is out of order", b.ID)
		}
	}
	ids := make(map[UUID]bool, len(topics))
	for i, t := range topics {
		if i > 0 && t.Name <= topics[i-1].Name || ids[t.ID] {
			d.Fail("topic %q is out of order or repeats an id", t.Name)
		}
		ids[t.ID] = true
	}
	if err := d.Err(); err != nil {
		return nil, err
	}
	im.fill(brokers, topics)
	e := edit{Image: im}
	for _, delta := range security {
		delta.apply(&e)
	}
	return im, nil
}

// fill stores decoded brokers and topics in an empty image.
func (im *Image) fill(brokers []Broker, topics []Topic) {
	im.brokers = make(map[int32]Broker, len(brokers))
	for _, b := range brokers {
		im.brokers[b.ID] = b
	}
	for i := range topics {
		t := &topics[i]
		ordered.Set(&im.topics, t.Name, t)
		ordered.Set(&im.names, string(t.ID[:]), t.Name)
		im.partitions += len(t.Partitions)
	}
}

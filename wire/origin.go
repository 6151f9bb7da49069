package wire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// Private tags, which Kafka's nodes would skip.
const (
	tagOrigin     = 10_002 // of an Envelope: a metadata.Origin
	tagSeenOffset = 10_003 // of DeleteGroups in an Envelope: a metadata offset
)

// PutOrigin adds a request identifier to an envelope, so that the coordinator can detect a duplicate.
func PutOrigin(env *kmsg.EnvelopeRequest, o metadata.Origin) {
	e := metadata.Encoder{}
	e.Origin(o)
	env.UnknownTags.Set(tagOrigin, e.Buf)
}

// OriginOf returns the origin in an envelope. ok is false if there is none. An origin that cannot be
// read is an ErrInvalidRequest.
func OriginOf(env *kmsg.EnvelopeRequest) (o metadata.Origin, ok bool, err error) {
	return readTag(&env.UnknownTags, tagOrigin, (*metadata.Decoder).Origin)
}

// PutExpectedGroupOffset adds a precondition to a request that deletes one group: the metadata offset of the group's latest
// change that the sender has seen. The request must have a flexible version.
func PutExpectedGroupOffset(req *kmsg.DeleteGroupsRequest, offset int64) {
	e := metadata.Encoder{}
	e.Int(offset)
	req.UnknownTags.Set(tagSeenOffset, e.Buf)
}

// ExpectedGroupOffsetOf returns the offset that PutExpectedGroupOffset has added to a request. Without one, the request is
// an ErrInvalidRequest.
func ExpectedGroupOffsetOf(req *kmsg.DeleteGroupsRequest) (int64, error) {
	offset, ok, err := readTag(&req.UnknownTags, tagSeenOffset, (*metadata.Decoder).Int)
	if !ok {
		err = fmt.Errorf("%w: the request lacks the metadata offset of the group's latest change", metadata.ErrInvalidRequest)
	}
	return offset, err
}

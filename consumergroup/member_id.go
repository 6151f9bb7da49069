package consumergroup

import (
	"encoding/binary"

	"github.com/brokersim/brokersim/metadata"
)

// A LogicalTime is a logical timestamp of when a group coordinator received a request. A later request has a later
// moment even if the group coordinator has changed, because the new one has replayed more of the metadata log.
type LogicalTime struct {
	Replayed int64 // the metadata offset up to which the broker had replayed
	Number   int64 // of the request, among those with the same offset
}

// Next returns the moment of the broker's next request.
func (t LogicalTime) Next(replayed int64) LogicalTime {
	if replayed > t.Replayed {
		return LogicalTime{Replayed: replayed}
	}
	return LogicalTime{t.Replayed, t.Number + 1}
}

// NewMemberID returns the id for a new member: as in Kafka, the member's name and a UUID. Half of the
// UUID is taken from a random one, so that the id cannot be guessed. The other half encodes the moment, so
// that the ids show which of two processes came first.
func NewMemberID(name string, random metadata.UUID, at LogicalTime) string {
	const number = 22 // bits; the offset has 40
	random[6] = random[6]&0x0f | momentVersion<<4
	binary.BigEndian.PutUint64(random[8:], 1<<63|uint64(at.Replayed)<<number&(1<<62-1)|uint64(min(at.Number, 1<<number-1)))
	return name + "-" + random.String()
}

// momentVersion is the UUID version for custom content. Random UUIDs have a different version.
const momentVersion = 8

// madeBefore reports whether one member id was generated before another. It is false if either encodes no
// moment; group metadata that earlier versions wrote contains such ids.
func madeBefore(id, other string) bool {
	a, ok := momentOf(id)
	b, otherOK := momentOf(other)
	return ok && otherOK && a < b
}

// momentOf returns a number that grows with the moment at which an id was made.
func momentOf(id string) (moment uint64, ok bool) {
	u, err := metadata.ParseUUID(id[max(0, len(id)-len(metadata.UUID{}.String())):])
	return binary.BigEndian.Uint64(u[8:]), err == nil && u[6]>>4 == momentVersion
}

package offsets

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// A Commit is a group's committed offset for a partition.
type Commit struct {
	Offset      int64 // of the next record to read
	LeaderEpoch int32 // of the record before it; -1 if not given
	Metadata    string
	TopicID     metadata.UUID // zero if not given
	At          int64         // when it was committed, in ms since 1970
	Expires     int64         // when it expires, in ms since 1970; -1 if the retention applies
}

// The versions of keys and values.
const (
	commitKeyVersion     = 1 // 0 has the same layout
	metadataKeyVersion   = 2
	metadataValueVersion = 3
	valueVersion         = 4
	expiringVersion      = 1 // the only version with an expiry time
)

// KeyOf returns the key of the record for a group's commit in a partition.
func KeyOf(group string, p metadata.TopicPartition) []byte {
	k := kmsg.OffsetCommitKey{Version: commitKeyVersion, Group: group, Topic: p.Topic, Partition: p.Partition}
	return k.AppendTo(nil)
}

// ValueOf returns the value of the record for a commit.
func ValueOf(c Commit) []byte {
	v := kmsg.OffsetCommitValue{
		Version: valueVersion, Offset: c.Offset, LeaderEpoch: c.LeaderEpoch, Metadata: c.Metadata,
		CommitTimestamp: c.At, TopicID: c.TopicID,
	}
	if c.Expires >= 0 {
		v.Version, v.ExpireTimestamp = expiringVersion, c.Expires
	}
	return v.AppendTo(nil)
}

// NoOpKey returns the key of the tombstone that a new leader writes first.
func NoOpKey() []byte {
	key, _ := Record{Kind: GroupDeleted}.Encode()
	return key
}

// A Record is one record of __consumer_offsets.
type Record struct {
	Group string
	metadata.TopicPartition
	Commit *Commit // nil if the record deletes the commit
	Kind   Kind
}

// A Kind says what a record is about. A record about a whole group has neither a partition nor a commit.
type Kind byte

// The kinds of records.
const (
	// OffsetRecord sets or deletes a commit.
	OffsetRecord Kind = iota
	// GroupKept says that a group goes on existing when its last commit is deleted. It is Kafka's metadata
	// record of a group without members and without a protocol type.
	GroupKept
	// GroupDeleted is the tombstone of that record.
	GroupDeleted
)

// Encode returns the key and the value of a record.
func (r Record) Encode() (key, value []byte) {
	if r.Kind == OffsetRecord {
		if r.Commit != nil {
			value = ValueOf(*r.Commit)
		}
		return KeyOf(r.Group, r.TopicPartition), value
	}
	if r.Kind == GroupKept {
		v := kmsg.GroupMetadataValue{Version: metadataValueVersion, CurrentStateTimestamp: -1}
		value = v.AppendTo(nil)
	}
	k := kmsg.GroupMetadataKey{Version: metadataKeyVersion, Group: r.Group}
	return k.AppendTo(nil), value
}

// Decode is like Read, but for records of every Kind. ok is false for the metadata of a group that has had members,
// which only Kafka writes.
func Decode(key, value []byte) (r Record, ok bool, err error) {
	if len(key) < 2 || binary.BigEndian.Uint16(key) != metadataKeyVersion {
		return Read(key, value)
	}
	var k kmsg.GroupMetadataKey
	if err := k.ReadFrom(key); err != nil {
		return r, false, fmt.Errorf("%w: a key: %w", metadata.ErrCorruptMessage, err)
	}
	if value == nil {
		return Record{Group: k.Group, Kind: GroupDeleted}, true, nil
	}
	r = Record{Group: k.Group, Kind: GroupKept}
	_, kept := r.Encode()
	return r, bytes.Equal(value, kept), nil
}

// Read decodes a record. ok is false if the record holds no offset: it is about the members of a
// group or about a transaction, or its version is not known. A malformed record is a
// metadata.ErrCorruptMessage.
func Read(key, value []byte) (r Record, ok bool, err error) {
	if len(key) < 2 {
		return r, false, fmt.Errorf("%w: a key of %d bytes", metadata.ErrCorruptMessage, len(key))
	}
	if version := int16(binary.BigEndian.Uint16(key)); version < 0 || version > commitKeyVersion {
		return r, false, nil
	}
	var k kmsg.OffsetCommitKey
	if err := k.ReadFrom(key); err != nil {
		return r, false, fmt.Errorf("%w: a key: %w", metadata.ErrCorruptMessage, err)
	}
	r = Record{Group: k.Group, TopicPartition: metadata.TopicPartition{Topic: k.Topic, Partition: k.Partition}}
	if value == nil {
		return r, true, nil
	}
	if len(value) < 2 || int16(binary.BigEndian.Uint16(value)) > valueVersion {
		return r, false, nil
	}
	var v kmsg.OffsetCommitValue
	if err := v.ReadFrom(value); err != nil {
		return r, false, fmt.Errorf("%w: the offset of group %q in %v: %w", metadata.ErrCorruptMessage, k.Group, r.TopicPartition, err)
	}
	r.Commit = &Commit{Offset: v.Offset, LeaderEpoch: -1, Metadata: v.Metadata, TopicID: v.TopicID, At: v.CommitTimestamp, Expires: -1}
	if v.Version >= 3 {
		r.Commit.LeaderEpoch = v.LeaderEpoch
	}
	if v.Version == expiringVersion {
		r.Commit.Expires = v.ExpireTimestamp
	}
	return r, true, nil
}

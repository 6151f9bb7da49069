package consumergroup

import (
	"fmt"
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// The tags of group metadata records. They are on disk, so new ones are only ever appended.
const (
	tagFormed byte = iota + 1
	tagRebalancing
	tagAssigned
	tagReplaced
	tagRemoved
	tagServerGroup
	tagMemberStored
	tagEpochRaised
	tagTargetAssigned
)

// recordsVersion is the first byte of every encoded list of group metadata records.
const recordsVersion = 1

func (r GenerationFormed) tag() byte {
	if r.Type != ClassicGroup {
		return tagServerGroup
	}
	return tagFormed
}

func (MemberStored) tag() byte         { return tagMemberStored }
func (EpochRaised) tag() byte          { return tagEpochRaised }
func (TargetAssigned) tag() byte       { return tagTargetAssigned }
func (RebalanceStarted) tag() byte     { return tagRebalancing }
func (AssignmentStored) tag() byte     { return tagAssigned }
func (StaticMemberReplaced) tag() byte { return tagReplaced }
func (MembersRemoved) tag() byte       { return tagRemoved }

// AppendRecords appends the encoding of group metadata records to dst. The encoding is deterministic.
func AppendRecords(dst []byte, records []Record) []byte {
	e := metadata.Encoder{Buf: dst}
	e.Byte(recordsVersion)
	e.Len(len(records))
	for _, r := range records {
		e.Byte(r.tag())
		encodeRecord(&e, r)
	}
	return e.Buf
}

// DecodeRecords reads what AppendRecords wrote, or returns metadata.ErrMalformed. It is safe to call with any input.
func DecodeRecords(b []byte) ([]Record, error) {
	d := metadata.NewDecoder(b)
	d.Version(recordsVersion)
	records := metadata.DecodeList(d, 1, decodeRecord)
	if err := d.End(); err != nil {
		return nil, err
	}
	return records, nil
}

// MetadataOf decodes the committed metadata of a group, or returns nil if the group does not exist. If the bytes
// are not valid records, the error is metadata.ErrUnknownServer.
func MetadataOf(g metadata.Group) (*Metadata, error) { return new(Cache).Of(g) }

// MetadataAt returns the committed metadata of a group in an image, or nil if the group does not exist.
func MetadataAt(im *metadata.Image, group string) (*Metadata, error) {
	g, ok := im.Group(group)
	if !ok {
		return nil, nil
	}
	md, err := MetadataOf(g)
	if err != nil {
		return nil, fmt.Errorf("group %q: %w", group, err)
	}
	return md, nil
}

func encodeRecord(e *metadata.Encoder, r Record) {
	switch r := r.(type) {
	case GenerationFormed:
		if r.Type != ClassicGroup {
			encodeServerGroup(e, &r.Facts)
			return
		}
		e.Byte(byte(r.State))
		e.Int(int64(r.Generation))
		e.String(r.ProtocolType)
		e.String(r.Protocol)
		e.String(r.Leader)
		e.Int(r.Since)
		encodeList(e, r.Members, encodeMember)
	case RebalanceStarted:
		e.String(r.ProtocolType)
		e.Byte(byte(r.Why))
		e.String(r.Member)
	case AssignmentStored:
		encodeList(e, r.Assignments, func(e *metadata.Encoder, a Assignment) {
			e.String(a.Member)
			encodeOpaque(e, a.Bytes)
		})
	case StaticMemberReplaced:
		e.String(r.Old)
		encodeMember(e, r.New)
	case MembersRemoved:
		encodeList(e, r.Members, (*metadata.Encoder).String)
		e.String(r.Leader)
		e.Byte(byte(r.Why))
	default:
		encodeServerRecord(e, r)
	}
}

func decodeRecord(d *metadata.Decoder) Record {
	switch tag := d.Byte(); tag {
	case tagFormed:
		return GenerationFormed{Metadata{
			State: decodeState(d), Generation: d.Int32(), ProtocolType: d.String(), Protocol: d.String(), Leader: d.String(),
			Since: d.Int(), Members: metadata.DecodeList(d, 9, decodeMember),
		}}
	case tagRebalancing:
		return RebalanceStarted{d.String(), decodeReason(d), d.String()}
	case tagAssigned:
		return AssignmentStored{metadata.DecodeList(d, 2, func(d *metadata.Decoder) Assignment {
			return Assignment{d.String(), decodeOpaque(d)}
		})}
	case tagReplaced:
		return StaticMemberReplaced{d.String(), decodeMember(d)}
	case tagRemoved:
		return MembersRemoved{metadata.DecodeList(d, 1, (*metadata.Decoder).String), d.String(), decodeReason(d)}
	case tagServerGroup:
		return GenerationFormed{decodeServerGroup(d)}
	case tagMemberStored:
		return MemberStored{d.String(), decodeServerMember(d)}
	case tagEpochRaised:
		return decodeEpochRaised(d)
	case tagTargetAssigned:
		return decodeTargetAssigned(d)
	default:
		d.Fail("unknown tag %d of a group metadata record", tag)
		return nil
	}
}

func encodeMember(e *metadata.Encoder, m Member) {
	e.String(m.ID)
	e.String(m.Instance)
	e.String(m.ClientID)
	e.String(m.ClientHost)
	e.Int(m.SessionTimeout.Milliseconds())
	e.Int(m.RebalanceTimeout.Milliseconds())
	encodeList(e, m.Protocols, func(e *metadata.Encoder, p Protocol) {
		e.String(p.Name)
		encodeOpaque(e, p.Metadata)
	})
	encodeOpaque(e, m.Assignment)
}

func decodeMember(d *metadata.Decoder) Member {
	return Member{
		ID: d.String(), Instance: d.String(), ClientID: d.String(), ClientHost: d.String(),
		SessionTimeout: decodeTimeout(d), RebalanceTimeout: decodeTimeout(d),
		Protocols: metadata.DecodeList(d, 2, func(d *metadata.Decoder) Protocol {
			return Protocol{d.String(), decodeOpaque(d)}
		}),
		Assignment: decodeOpaque(d),
	}
}

func decodeState(d *metadata.Decoder) State {
	s := State(d.Byte())
	if s >= Dead {
		d.Fail("invalid group state %d", s)
	}
	return s
}

func decodeReason(d *metadata.Decoder) Reason {
	r := Reason(d.Byte())
	if int(r) >= len(reasons) {
		d.Fail("invalid rebalance reason %d", r)
	}
	return r
}

func decodeTimeout(d *metadata.Decoder) time.Duration {
	ms := d.Int()
	if ms < 0 || ms > math.MaxInt32 {
		d.Fail("a timeout of %d ms", ms)
		return 0
	}
	return time.Duration(ms) * time.Millisecond
}

func encodeList[T any](e *metadata.Encoder, list []T, element func(*metadata.Encoder, T)) {
	e.Len(len(list))
	for _, v := range list {
		element(e, v)
	}
}

// encodeOpaque appends data that clients exchange with each other. Because it may be longer than
// the longest string of an Encoder, it is written in chunks.
func encodeOpaque(e *metadata.Encoder, s string) {
	e.Len((len(s) + metadata.MaxString - 1) / metadata.MaxString)
	for len(s) > 0 {
		n := min(len(s), metadata.MaxString)
		e.String(s[:n])
		s = s[n:]
	}
}

func decodeOpaque(d *metadata.Decoder) string {
	n := d.Len(1)
	if n == 1 {
		return d.String()
	}
	var whole []byte
	for range n {
		whole = append(whole, d.String()...)
	}
	return string(whole)
}

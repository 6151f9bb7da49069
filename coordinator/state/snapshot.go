package state

import "github.com/brokersim/brokersim/metadata"

// A Snapshot is an immutable copy of the state. It may be encoded while Apply continues.
type Snapshot struct {
	image    *metadata.Image
	outcomes outcomes
}

// withOutcomes is the first byte of a snapshot that has outcomes before the image. Without it a
// snapshot is an image, which begins with metadata.Version.
const withOutcomes byte = 0xff

// AppendTo appends the encoding of the snapshot to dst.
func (s Snapshot) AppendTo(dst []byte) []byte {
	if len(s.outcomes) > 0 {
		e := metadata.Encoder{Buf: dst}
		e.Byte(withOutcomes)
		s.outcomes.encode(&e)
		dst = e.Buf
	}
	return s.image.AppendTo(dst)
}

// Decode returns the state of a snapshot that AppendTo wrote, or metadata.ErrMalformed. For founding
// see New.
func Decode(b []byte, founding *metadata.BrokerConfig) (*State, error) {
	s := Snapshot{outcomes: outcomes{}}
	if len(b) > 0 && b[0] == withOutcomes {
		d := metadata.NewDecoder(b[1:])
		s.outcomes = decodeOutcomes(d)
		if err := d.Err(); err != nil {
			return nil, err
		}
		b = d.Rest()
	}
	var err error
	if s.image, err = metadata.DecodeImage(b); err != nil {
		return nil, err
	}
	return newState(s, founding), nil
}

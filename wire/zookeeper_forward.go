package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// tagForwardedOp is the tag of an Envelope sent by a coordinator node's ZooKeeper server. Its value is an Errand.
const tagForwardedOp = 10_010

// An Errand is the kind of operation that a ZooKeeper server forwards to the active coordinator. It determines the
// content of the envelope.
type Errand byte

// The kinds of forwarded operations.
const (
	Commit     Errand = iota // znode commands, to be committed in order
	Vouch                    // touch session: a command that identifies a session whose client is alive
	Administer               // an admin request, as a broker would forward it
)

// PutErrand marks an envelope as a forwarded operation of kind e.
func PutErrand(env *kmsg.EnvelopeRequest, e Errand) {
	env.UnknownTags.Set(tagForwardedOp, []byte{byte(e)})
}

// ErrandOf returns the kind of forwarded operation in an envelope. ok is false if the envelope does not come from a
// ZooKeeper server.
func ErrandOf(env *kmsg.EnvelopeRequest) (e Errand, ok bool) {
	b, ok, err := readTag(&env.UnknownTags, tagForwardedOp, (*metadata.Decoder).Byte)
	return Errand(b), ok && err == nil
}

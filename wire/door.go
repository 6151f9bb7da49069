package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// tagErrand is that of an Envelope from a coordinator node's ZooKeeper door: an Errand.
const tagErrand = 10_010

// An Errand says what a door wants of the active coordinator, and so what is in its envelope.
type Errand byte

// The errands.
const (
	Commit     Errand = iota // commands about znodes, to be committed in their order
	Vouch                    // a command whose session has been heard
	Administer               // a request, as a broker would forward it
)

// PutErrand adds one to an envelope.
func PutErrand(env *kmsg.EnvelopeRequest, e Errand) { env.UnknownTags.Set(tagErrand, []byte{byte(e)}) }

// ErrandOf returns that of an envelope. ok is false if it does not come from a door.
func ErrandOf(env *kmsg.EnvelopeRequest) (e Errand, ok bool) {
	b, ok, err := readTag(&env.UnknownTags, tagErrand, (*metadata.Decoder).Byte)
	return Errand(b), ok && err == nil
}

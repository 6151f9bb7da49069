package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// tagForwardedOp is the tag of an Envelope sent by a coordinator node's ZooKeeper server. Its value is a ForwardedOp.
const tagForwardedOp = 10_010

// A ForwardedOp is the kind of operation that a ZooKeeper server forwards to the active coordinator. It determines the
// content of the envelope.
type ForwardedOp byte

// The kinds of forwarded operations.
const (
	OpCommitZnodes ForwardedOp = iota // znode commands, to be committed in order
	OpTouchSession                    // touch session: a command that identifies a session whose client is alive
	OpAdminRequest                    // an admin request, as a broker would forward it
)

// PutForwardedOp marks an envelope as a forwarded operation of kind e.
func PutForwardedOp(env *kmsg.EnvelopeRequest, e ForwardedOp) {
	env.UnknownTags.Set(tagForwardedOp, []byte{byte(e)})
}

// ForwardedOpOf returns the kind of forwarded operation in an envelope. ok is false if the envelope does not come from a
// ZooKeeper server.
func ForwardedOpOf(env *kmsg.EnvelopeRequest) (e ForwardedOp, ok bool) {
	b, ok, err := readTag(&env.UnknownTags, tagForwardedOp, (*metadata.Decoder).Byte)
	return ForwardedOp(b), ok && err == nil
}

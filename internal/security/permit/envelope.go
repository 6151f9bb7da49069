package permit

import (
	"net/netip"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// PutClient names the client on whose behalf a broker sends an envelope.
func PutClient(env *kmsg.EnvelopeRequest, c acl.Client) {
	env.RequestPrincipal, env.ClientHostAddress = []byte(c.Principal), c.Host.AsSlice()
}

// ClientOf returns the client that PutClient has named. ok is false for a request of the broker itself or of an
// operator, which needs no right.
func ClientOf(env *kmsg.EnvelopeRequest) (c acl.Client, ok bool) {
	host, _ := netip.AddrFromSlice(env.ClientHostAddress) // only ACLs for all hosts apply to an invalid address
	return acl.Client{Principal: string(env.RequestPrincipal), Host: host}, len(env.RequestPrincipal) > 0
}

package admin

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/errno"
)

// probeError explains why no seed has responded. errs has the error of each seed, and waited is 0 unless the time has run out.
// A broker that rejects the client says more about the cause than one that is down, so its error is preferred.
func (c *call) probeError(seeds []string, errs []error, waited time.Duration) error {
	if err := c.settings.tokens.err(); err != nil {
		return fmt.Errorf("the token endpoint of %s gives no token: %s", c.commandConfig, err.Error())
	}
	for i, err := range errs {
		if what, remedy := c.rejection(err); what != "" && c.Cluster == nil {
			return fmt.Errorf("the server at %s %s (%s); %s", seeds[i], what, causeOf(err), remedy)
		}
	}
	cause, remedy := causeOf(errs[0]), `start one with "brokersim up", or name a running broker with -b HOST:PORT`
	if waited > 0 {
		cause = fmt.Sprintf("no response for %s; --timeout waits longer", waited)
	} else if !errno.Is(errs[0], syscall.ECONNREFUSED) && !errors.As(errs[0], new(*net.DNSError)) {
		remedy += "; a secured cluster needs the right --command-config FILE"
	}
	if c.Cluster != nil {
		remedy = `"dump" shows which brokers are down, and "config get" whether max.connections or max.connections.per.ip is set`
	}
	return fmt.Errorf("no cluster responds at %s (%s); %s", strings.Join(seeds, ","), cause, remedy)
}

func causeOf(err error) string {
	if sys, ok := errors.AsType[*os.SyscallError](err); ok {
		return sys.Err.Error()
	}
	if errors.As(err, new(*kgo.ErrFirstReadEOF)) { // its text names options of the Go client
		return "EOF"
	}
	return err.Error()
}

// rejection says what a server has done to cause an error, and the remedy. It returns "" if no server was reached.
func (c *call) rejection(err error) (what, remedy string) {
	const orLimit = "; or the broker's max.connections.per.ip is reached"
	in := " in " + c.commandConfig
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return "rejects the login", "check the user and the password" + in
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return "does not offer the SASL mechanism", "change sasl.mechanism" + in
	case errors.Is(err, kerr.IllegalSaslState):
		return "expects no SASL login", "change security.protocol" + in
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "has a certificate that the client does not accept", "check the broker's certificate, and the truststore" + in
	case op != nil && op.Op == "remote error": // crypto/tls reports the server's alert in this way
		return "rejects the TLS connection", "check the client's certificate" + in
	case errors.As(err, new(tls.RecordHeaderError)):
		return "does not speak TLS", "change security.protocol" + in
	case !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && !errno.Is(err, syscall.ECONNRESET) && !errors.As(err, new(*kgo.ErrFirstReadEOF)):
		return "", ""
	case c.commandConfig == "":
		return "closes the connection", "a cluster with SASL or TLS needs --command-config FILE" + orLimit
	}
	return "closes the connection", "check security.protocol and the client's certificate" + in + orLimit
}

package auth

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// The SASL mechanisms.
const (
	Plain       = "PLAIN"
	SCRAMSHA256 = "SCRAM-SHA-256"
	SCRAMSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
)

// Mechanisms returns every SASL mechanism.
func Mechanisms() []string { return []string{Plain, SCRAMSHA256, SCRAMSHA512, OAuthBearer} }

// Anonymous is the user of a client that has not authenticated.
const Anonymous = "ANONYMOUS"

// A Listener is what one listener requires of its clients. The zero value requires nothing.
type Listener struct {
	Mechanisms []string // nil: no SASL
	TLS        bool
	ClientAuth tls.ClientAuthType
}

// Protocol returns the listener's security.protocol.
func (l Listener) Protocol() string {
	switch {
	case l.Mechanisms != nil && l.TLS:
		return "SASL_SSL"
	case l.Mechanisms != nil:
		return "SASL_PLAINTEXT"
	case l.TLS:
		return "SSL"
	}
	return "PLAINTEXT"
}

// Config is the security configuration of a cluster. Its brokers share it, so it must not be changed.
type Config struct {
	Listeners  map[string]Listener // by name
	Authorizer *acl.Authorizer     // nil: every client may do everything
	Tokens     Tokens
	Subjects   SubjectRules // ssl.principal.mapping.rules

	MaxSession    time.Duration // connections.max.reauth.ms; 0: no limit
	FailureDelay  time.Duration // connection.failed.authentication.delay.ms
	MaxLoginBytes int           // sasl.server.max.receive.size

	Warnings []string // a sentence for each config that Set has ignored
}

// HasSASL reports whether any listener uses SASL. c may be nil.
func (c *Config) HasSASL() bool {
	if c != nil {
		for _, l := range c.Listeners {
			if l.Mechanisms != nil {
				return true
			}
		}
	}
	return false
}

// HasTLS reports whether any listener uses TLS.
func (c *Config) HasTLS() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Listeners)), func(l Listener) bool { return l.TLS })
}

// Mechanisms returns the SASL mechanisms of all listeners, sorted.
func (c *Config) Mechanisms() (all []string) {
	for _, l := range c.Listeners {
		all = append(all, l.Mechanisms...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// The broker configs that Set reads.
const (
	maxReauth     = "connections.max.reauth.ms"
	failureDelay  = "connection.failed.authentication.delay.ms"
	maxLoginBytes = "sasl.server.max.receive.size"
	clientAuth    = "ssl.client.auth"
	mechanisms    = "sasl.enabled.mechanisms"
	subjectRules  = "ssl.principal.mapping.rules"
	superUsers    = "super.users"
	allowIfNoACL  = "allow.everyone.if.no.acl.found"
)

// IsSetting reports whether Set reads the broker config with this name.
func IsSetting(name string) bool {
	return slices.Contains([]string{maxReauth, failureDelay, maxLoginBytes, clientAuth, mechanisms, subjectRules, superUsers, allowIfNoACL}, name)
}

// Set applies the given broker configs, whose types have been checked, and Kafka's defaults for the others. Listeners
// and Authorizer must be set before.
func (c *Config) Set(given map[string]string) (err error) {
	const maxMillis = 1 << 42 // more than a century, and less than the longest time.Duration
	number := func(name string, byDefault, most int64) int64 {
		if n, err := strconv.ParseInt(given[name], 10, 64); err == nil {
			return min(n, most)
		}
		return byDefault
	}
	c.MaxSession = time.Duration(max(0, number(maxReauth, 0, maxMillis))) * time.Millisecond
	c.FailureDelay = time.Duration(number(failureDelay, 100, maxMillis)) * time.Millisecond
	if c.MaxLoginBytes = int(number(maxLoginBytes, 512<<10, math.MaxInt32)); c.MaxLoginBytes < 1 {
		return fmt.Errorf("%s=%d, accepted is a number above 0", maxLoginBytes, c.MaxLoginBytes)
	}
	if c.Subjects, err = ParseSubjectRules(cmp.Or(given[subjectRules], "DEFAULT")); err != nil {
		return fmt.Errorf("%s: %w", subjectRules, err)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Listeners)) {
		l, warnings := c.Listeners[name].with(name, given)
		c.Listeners[name], c.Warnings = l, append(c.Warnings, warnings...)
	}
	if c.Authorizer == nil {
		return nil
	}
	c.Authorizer.AllowIfNoACL = strings.EqualFold(given[allowIfNoACL], "true")
	for principal := range strings.SplitSeq(given[superUsers], ";") {
		if principal = strings.TrimSpace(principal); strings.Contains(principal, ":") {
			c.Authorizer.SuperUsers = append(c.Authorizer.SuperUsers, principal)
		} else if principal != "" {
			return fmt.Errorf("%s: %q has no type; write User:%s", superUsers, principal, principal)
		}
	}
	return nil
}

// listenerPrefix returns how the names of the configs of one listener begin.
func listenerPrefix(listener string) string {
	return "listener.name." + strings.ToLower(listener) + "."
}

// Reads reports whether a broker config has the prefix of this listener, whose name is given, and an effect on it.
func (l Listener) Reads(config, name string) bool {
	config, ok := strings.CutPrefix(config, listenerPrefix(name))
	return ok && (config == clientAuth && l.TLS || config == mechanisms && l.Mechanisms != nil)
}

// clientAuthValues has the values of ssl.client.auth.
var clientAuthValues = map[tls.ClientAuthType]string{
	tls.NoClientCert: "none", tls.VerifyClientCertIfGiven: "requested", tls.RequireAndVerifyClientCert: "required",
}

// with applies the given broker configs to the listener with this name. They can only require more than its options do.
func (l Listener) with(name string, given map[string]string) (_ Listener, warnings []string) {
	certificates, ok := given[listenerPrefix(name)+clientAuth]
	if !ok && l.Mechanisms == nil { // As in Kafka, SASL_SSL ignores this config without its prefix.
		certificates = given[clientAuth]
	}
	for kind, value := range clientAuthValues {
		if l.TLS && l.ClientAuth == tls.NoClientCert && strings.EqualFold(certificates, value) {
			l.ClientAuth = kind
		}
	}
	for _, config := range []string{listenerPrefix(name) + mechanisms, mechanisms} {
		list, ok := given[config]
		if !ok || l.Mechanisms == nil {
			continue
		}
		enabled := strings.Fields(strings.ReplaceAll(strings.ToUpper(list), ",", " "))
		if left := slices.DeleteFunc(slices.Clone(l.Mechanisms), func(m string) bool { return !slices.Contains(enabled, m) }); len(left) > 0 {
			l.Mechanisms = left
			break
		}
		warnings = append(warnings, fmt.Sprintf("%s=%q is ignored, because it leaves the listener %s without a mechanism; name one of %s",
			config, list, name, strings.Join(l.Mechanisms, ", ")))
	}
	return l, warnings
}

// Describe returns the broker configs with which Kafka would require the same of its clients. c may be nil.
func (c *Config) Describe() map[string]string {
	configs := map[string]string{}
	if c == nil {
		return configs
	}
	if c.HasAuthorizer() {
		configs["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	}
	if c.HasSASL() {
		configs[mechanisms] = strings.Join(c.Mechanisms(), ",")
	}
	strictest := tls.NoClientCert // of the listeners to which ssl.client.auth applies without a prefix
	for name, l := range c.Listeners {
		if l.Mechanisms != nil {
			configs[listenerPrefix(name)+mechanisms] = strings.Join(l.Mechanisms, ",")
		} else {
			strictest = max(strictest, l.ClientAuth)
		}
		if l.TLS {
			configs[listenerPrefix(name)+clientAuth] = clientAuthValues[l.ClientAuth]
		}
	}
	if strictest != tls.NoClientCert {
		configs[clientAuth] = clientAuthValues[strictest]
	}
	return configs
}

// HasAuthorizer reports whether ACLs are enforced. c may be nil.
func (c *Config) HasAuthorizer() bool { return c != nil && c.Authorizer != nil }

package brokersim

// This file has the methods that change the security of a running cluster: ACLs, passwords, sessions, certificates
// and tokens.

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/auth"
	"github.com/brokersim/brokersim/metadata"
)

// change sends an admin request, and waits until every running broker that is not fenced knows its effect.
func (c *Cluster) change(ctx context.Context, what string, req kmsg.Request, result func(_ kmsg.Response, maybeApplied bool) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.stepTimeout())
	defer cancel()
	if err := c.sendAdminRequest(ctx, what, req, result); err != nil {
		return err
	}
	return c.Wait(ctx, metadataPropagated())
}

// checkedEntries is entriesOf for a running cluster, which must have an authorizer.
func (c *Cluster) checkedEntries(acls []ACL) ([]acl.ACL, error) {
	if !c.security.brokerConfig().HasAuthorizer() {
		return nil, errors.New("the cluster has no authorizer; start it with the option ACLs (--acls)")
	}
	return entriesOf(acls)
}

// Grant creates ACLs, and returns once every running broker that is not fenced enforces them.
func (c *Cluster) Grant(ctx context.Context, acls ...ACL) error {
	entries, err := c.checkedEntries(acls)
	if err != nil {
		return fmt.Errorf("grant: %w", err)
	}
	req := &kmsg.CreateACLsRequest{Version: 3}
	for _, a := range entries {
		req.Creations = append(req.Creations, a.Creation())
	}
	return c.change(ctx, "grant", req, func(resp kmsg.Response, _ bool) (err error) {
		for _, r := range resp.(*kmsg.CreateACLsResponse).Results {
			err = cmp.Or(err, responseError("grant", r.ErrorCode, r.ErrorMessage))
		}
		return err
	})
}

// Revoke deletes ACLs, and returns once every running broker that is not fenced knows that. Open connections lose the
// right with their next request. If one of the ACLs does not exist, Revoke deletes none and returns an error.
func (c *Cluster) Revoke(ctx context.Context, acls ...ACL) error {
	entries, err := c.checkedEntries(acls)
	if err != nil {
		return fmt.Errorf("revoke: %w", err)
	}
	im := c.latestImage()
	for _, a := range entries {
		if !im.HasACL(a) {
			return c.faults.noEffect.report(fmt.Errorf("revoke: there is no ACL %q; name it as it was granted", a))
		}
	}
	return c.deleteACLs(ctx, "revoke", entries)
}

func (c *Cluster) deleteACLs(ctx context.Context, what string, entries []acl.ACL) error {
	req := &kmsg.DeleteACLsRequest{Version: 3}
	for _, a := range entries {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter(acl.FilterFor(a)))
	}
	return c.change(ctx, what, req, func(resp kmsg.Response, _ bool) (err error) {
		for _, r := range resp.(*kmsg.DeleteACLsResponse).Results {
			err = cmp.Or(err, responseError(what, r.ErrorCode, r.ErrorMessage))
		}
		return err
	})
}

// SetPassword adds a [User] or changes its password, and returns once every running broker that is not fenced knows
// it. As in Kafka, open connections keep working; see [Cluster.EndSessions].
func (c *Cluster) SetPassword(ctx context.Context, name, password string) error {
	if !c.security.brokerConfig().HasSASL() {
		return errors.New("set password: no listener asks for a password; start the cluster with the option SASL (--sasl)")
	}
	if err := (user{name, password}).check(); err != nil {
		return fmt.Errorf("set password: %w", err)
	}
	return c.setPasswords(ctx, []user{{name, password}})
}

// setPasswords stores the users' credentials for the enabled mechanisms, and deletes their others, so that no old
// password is left in a data directory.
func (c *Cluster) setPasswords(ctx context.Context, users []user) error {
	needed := map[int8]bool{}
	for _, m := range c.security.config.Mechanisms() {
		needed[auth.CredentialFor(m)] = true
	}
	req := new(kmsg.AlterUserSCRAMCredentialsRequest)
	for _, u := range users {
		req.Deletions = append(req.Deletions, slices.DeleteFunc(c.credentialsOf(u.name),
			func(d kmsg.AlterUserSCRAMCredentialsRequestDeletion) bool { return needed[d.Mechanism] })...)
		for _, kind := range slices.Sorted(maps.Keys(needed)) {
			salt := []byte(rand.Text())
			salted, err := auth.SaltPassword(kind, u.password, salt, auth.MinIterations)
			if err != nil {
				return fmt.Errorf("set password: %w", err)
			}
			req.Upsertions = append(req.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
				Name: u.name, Mechanism: kind, Iterations: auth.MinIterations, Salt: salt, SaltedPassword: salted,
			})
		}
	}
	return c.alterCredentials(ctx, "set password", req)
}

// credentialsOf returns a deletion for each credential that a user has.
func (c *Cluster) credentialsOf(name string) (deletions []kmsg.AlterUserSCRAMCredentialsRequestDeletion) {
	im := c.latestImage()
	for _, kind := range []int8{auth.PlainCredential, auth.SHA256Credential, auth.SHA512Credential} {
		if _, ok := im.Credential(metadata.CredentialKey{User: name, Mechanism: kind}); ok {
			deletions = append(deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: name, Mechanism: kind})
		}
	}
	return deletions
}

func (c *Cluster) alterCredentials(ctx context.Context, what string, req *kmsg.AlterUserSCRAMCredentialsRequest) error {
	return c.change(ctx, what, req, func(resp kmsg.Response, _ bool) (err error) {
		for _, r := range resp.(*kmsg.AlterUserSCRAMCredentialsResponse).Results {
			if r.ErrorCode != kerr.ResourceNotFound.Code { // an earlier attempt has deleted the credential
				err = cmp.Or(err, responseError(what, r.ErrorCode, r.ErrorMessage))
			}
		}
		return err
	})
}

// DeleteUser deletes a user's passwords, and returns once every running broker that is not fenced knows that. The
// user's ACLs, tokens and open connections remain.
func (c *Cluster) DeleteUser(ctx context.Context, name string) error {
	req := &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: c.credentialsOf(name)}
	if req.Deletions == nil {
		return c.faults.noEffect.report(fmt.Errorf("delete user: no user %q has a password", name))
	}
	return c.alterCredentials(ctx, "delete user", req)
}

// EndSessions closes a user's connections to the brokers of a secured cluster, or those of all users for "*". The
// clients then have to log in again. It returns how many connections it has closed.
func (c *Cluster) EndSessions(user string) (closed int) {
	for _, b := range c.brokers() {
		if run, up := runningBroker(b); up {
			closed += run.EndSessions(user)
		}
	}
	c.events.Emit(event.Event{Kind: event.SessionsEnded, Part: -1, Data: map[string]any{"user": user, "connections": closed}})
	if closed == 0 {
		_ = c.faults.noEffect.report(fmt.Errorf("user %q has no session to end", user))
	}
	return closed
}

// TLSConfig returns a new config for a client that trusts the cluster's certificate authority, and presents the given
// certificates for [MutualTLS]. It returns nil if no listener has [TLS].
func (c *Cluster) TLSConfig(certificates ...tls.Certificate) *tls.Config {
	if c.security == nil || c.security.certificates == nil {
		return nil
	}
	return &tls.Config{RootCAs: c.security.certificates.Trusted(), Certificates: certificates, MinVersion: tls.VersionTLS12}
}

// A CertificateFlaw is a reason for which a peer rejects a certificate.
type CertificateFlaw string

// The flaws of certificates.
const (
	Expired          CertificateFlaw = auth.Expired
	WrongHost        CertificateFlaw = auth.WrongHost // it matters only in a broker's certificate
	UnknownAuthority CertificateFlaw = auth.UnknownAuthority
)

var errNoTLS = errors.New("no listener has TLS; start the cluster with the option TLS (--tls)")

// Certificate returns a new client certificate for [MutualTLS], with the subject CN=name and the given flaws.
func (c *Cluster) Certificate(name string, flaws ...CertificateFlaw) (tls.Certificate, error) {
	if c.security == nil || c.security.certificates == nil {
		return tls.Certificate{}, errNoTLS
	}
	var names []string
	for _, f := range flaws {
		names = append(names, string(f))
	}
	return c.security.certificates.Issue(name, nil, names)
}

// BadCertificate makes the broker present a certificate with a flaw, also after a restart. Open connections keep
// working, so clients notice it only when they connect again, as in a failover.
func (b *Broker) BadCertificate(flaw CertificateFlaw) *Fault {
	c := b.mustExist().c
	if c.security == nil || c.security.certificates == nil {
		return c.faults.notInjected(fmt.Errorf("BadCertificate: %w", errNoTLS))
	}
	heal, err := c.security.certificates.AddFlaw(b.process.Name, string(flaw))
	if err != nil {
		return c.faults.notInjected(fmt.Errorf("BadCertificate: %w", err))
	}
	return c.faults.inject("", fmt.Sprintf("%v has a bad certificate: %s", b.process, flaw), faultShape{kind: "bad-certificate"}, heal)
}

// Token returns a token with which a client logs in as user through OAUTHBEARER, until lifetime has passed or the
// cluster closes. The user needs no password. On a cluster without [SASL], Token returns "".
func (c *Cluster) Token(user string, lifetime time.Duration) string {
	if !c.security.brokerConfig().HasSASL() {
		return ""
	}
	return c.security.config.Tokens.Issue(user, time.Now(), lifetime)
}

// TokenHandler returns an OAuth token endpoint, for sasl.oauthbearer.token.endpoint.url. It serves the client
// credentials grant on every path, and returns a [Cluster.Token] for the name and the password of a [User].
func (c *Cluster) TokenHandler(lifetime time.Duration) http.Handler {
	s := cmp.Or(c.security, new(security)) // an open cluster has no users, so every request fails
	return auth.TokenEndpoint{
		Tokens: s.config.Tokens, Lifetime: lifetime, Faults: &s.tokenFaults, Users: func() auth.Credentials { return c.latestImage() },
		Failed: func(r *http.Request, user string, cause error) {
			c.events.Emit(event.Event{Kind: event.AuthenticationFailed, Part: -1, Data: map[string]any{
				"client": r.RemoteAddr, "user": user[:min(len(user), maxUserName)], "mechanism": "the token endpoint", "why": cause.Error(),
			}})
		},
	}
}

// FailTokenEndpoint makes every [Cluster.TokenHandler] respond with 503 Service Unavailable.
func (c *Cluster) FailTokenEndpoint() *Fault {
	return c.injectIntoTokenEndpoint("the token endpoint is down", (*auth.EndpointFaults).Fail)
}

// SlowTokenEndpoint makes every [Cluster.TokenHandler] respond that much later.
func (c *Cluster) SlowTokenEndpoint(d time.Duration) *Fault {
	if d < 0 {
		return c.faults.notInjected(fmt.Errorf("SlowTokenEndpoint(%v): time cannot be negative", d))
	}
	return c.injectIntoTokenEndpoint(fmt.Sprintf("the token endpoint is slow by %v", d), func(f *auth.EndpointFaults) func() { return f.Delay(d) })
}

func (c *Cluster) injectIntoTokenEndpoint(what string, inject func(*auth.EndpointFaults) (heal func())) *Fault {
	if !c.security.brokerConfig().HasSASL() {
		return c.faults.notInjected(errors.New("there is no token endpoint; start the cluster with the option SASL (--sasl)"))
	}
	return c.faults.inject("", what, faultShape{kind: "token-endpoint"}, inject(&c.security.tokenFaults))
}

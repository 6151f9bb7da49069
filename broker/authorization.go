package broker

// This file enforces the ACLs. Each broker decides from its own image, so a broker that is cut off from the coordinator
// keeps the ACLs that it last saw. The coordinator decides the requests that the broker forwards. Package permit has
// the rules.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// handle authenticates and authorizes a request of the client, and executes what is allowed of it.
func (c *client) handle(ctx context.Context, a *api, r *wire.Request) wire.Reply {
	if reply, handled := c.authenticate(ctx, r); handled {
		return reply
	}
	if a.has(beforeReady) || !c.b.cfg.Security.HasAuthorizer() {
		return c.b.execute(ctx, a, r)
	}
	rule := a.rule
	if !guard.CoordinatorAuthorizes.Holds() && permit.Forwarded(a.key) != nil {
		rule = permit.Forwarded(a.key)
	}
	return c.check(c.b.Image(), a.key).Run(rule, r, func() wire.Reply { return c.b.execute(ctx, a, r) })
}

// check returns the authorization of one request.
func (c *client) check(im *metadata.Image, request kmsg.Key) *permit.Check {
	check := &permit.Check{Authorizer: c.b.cfg.Security.Authorizer, Client: c.ACLClient(), Image: im, AutoCreate: c.b.cfg.config().AutoCreateTopics}
	return check.ReportTo(c.b.cfg.Observer.Events, c.b.node, request)
}

// ACLClient returns the client as ACLs name it. Package groups relays that to the coordinator.
func (c *client) ACLClient() acl.Client {
	return acl.Client{Principal: c.user.Load().principal, Host: c.host}
}

// forwardedForKey is the key of a context's acl.Client.
type forwardedForKey struct{}

// onBehalfOf returns the broker's context for requests that the coordinator must authorize as those of the
// connection's client.
func (b *Broker) onBehalfOf(conn *wire.Conn) context.Context {
	if c, ok := conn.Authenticator().(*client); ok && b.cfg.Security.HasAuthorizer() && guard.CoordinatorAuthorizes.Holds() {
		return context.WithValue(b.ctx, forwardedForKey{}, c.ACLClient())
	}
	return b.ctx
}

// mayMutate returns whether this broker's ACLs let the connection's client name a topic in a CreateTopics,
// CreatePartitions or DeleteTopics request.
func (b *Broker) mayMutate(conn *wire.Conn, request kmsg.Key) func(topic string) bool {
	c, ok := conn.Authenticator().(*client)
	if !ok || !b.cfg.Security.HasAuthorizer() {
		return func(string) bool { return true }
	}
	check := c.check(b.Image(), request)
	return func(topic string) bool { return check.MayMutate(request, topic) }
}

// Rights implements [fetch.Reader].
func (c *client) Rights(im *metadata.Image) fetch.Rights {
	return fetch.Rights{Principal: c.user.Load().principal, ACLOffset: im.ACLOffset()}
}

// MayRead implements [fetch.Reader].
func (c *client) MayRead(im *metadata.Image, topic string) bool {
	return !c.b.cfg.Security.HasAuthorizer() || c.check(im, kmsg.Fetch).Need(kmsg.ACLOperationRead, acl.Topic(topic)) == nil
}

var _ fetch.Reader = (*client)(nil)

package simulation

// This file secures the cluster of a run, and changes its users and rights during the faults.

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// steadyUser is the user of all other workloads. It always has every right, and the same password.
const steadyUser, password = "app", "secret"

// changingUsers gain and lose their passwords and their rights.
var changingUsers = []string{"ann", "bob"}

// security describes a cluster with SASL and ACLs.
type security struct {
	ChangeEvery, ProbeEvery time.Duration // the average times between two changes, and between two probes of one broker
	// AllowIfNoACL sets allow.everyone.if.no.acl.found. The ACLs of steadyUser cover every resource, so it must make no
	// difference.
	AllowIfNoACL bool
}

// WithSecurity adds SASL and ACLs to a plan, generated from the same seed. Users and rights change during the faults,
// while probes try them at every broker.
func (p Plan) WithSecurity() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 554))
	p.security = &security{ChangeEvery: millis(r, 50, 600), ProbeEvery: millis(r, 150, 600), AllowIfNoACL: r.IntN(2) == 0}
	p.Length = max(p.Length, 2*longStart)
	p.Faults = slices.Clone(p.Faults)
	for _, f := range securityFaults {
		if r.IntN(4) > 0 {
			p.Faults = append(p.Faults, f.name)
		}
	}
	return p
}

func (s *security) options() []brokersim.Option {
	opts := []brokersim.Option{brokersim.SASL("PLAIN", "OAUTHBEARER"), brokersim.User(steadyUser, password)}
	for _, resource := range []string{"topic:*", "group:*", "transactional-id:*", "cluster"} {
		opts = append(opts, brokersim.ACLs(brokersim.Allow(steadyUser, "all", resource)))
	}
	if s.AllowIfNoACL {
		opts = append(opts, brokersim.BrokerConfig("allow.everyone.if.no.acl.found=true"))
	}
	return opts
}

// loginOptions returns the options with which a workload logs in. It uses a token, because checking a password is slow.
func (r *run) loginOptions() []kgo.Opt {
	if r.plan.security == nil {
		return nil
	}
	return []kgo.Opt{kgo.SASL(oauth.Auth{Token: r.token(steadyUser)}.AsMechanism())}
}

func (r *run) token(user string) string { return r.cluster.Token(user, 24*time.Hour) }

// securityFaults lists the faults that leave a broker with stale users and ACLs, or with none, while clients reach it.
var securityFaults = []fault{
	{"cut-from-quorum", "cut from coordinators", onChosenBroker(randomBroker, cutFromQuorum), fullDuration},
	{"revoke-while-cut", "revocation during a cut", onChosenBroker(randomBroker, revokeWhileCut), fullDuration},
	{"restart-without-quorum", "restart without coordinators", onChosenBroker(randomBroker, withClaimedBroker(restartWithoutQuorum)), fullDuration},
}

// revokeWhileCut gives a new user a right, and takes it away while a broker cannot reach the coordinator. The user then
// tries the right at that broker. The random changes rarely do that, because they soon give a right back.
func revokeWhileCut(d *injection, b *brokersim.Broker) error {
	d.Begin()
	user, what := fmt.Sprint("visitor", d.Seed), pickRandom(d.rng, alterConfig, createACL)
	right := brokersim.Allow(user, what.operation, what.resource)
	change := func(f func(context.Context, ...brokersim.ACL) error) {
		ctx, cancel := context.WithTimeout(d.Context(), timeoutDuringFaults)
		defer cancel()
		_ = f(ctx, right) // The events say whether it took effect.
	}
	change(d.run.cluster.Grant)
	cut := d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.nodes())
	change(d.run.cluster.Revoke)
	defer d.probeSoon(b, user, what)()
	return d.hold(cut)
}

// probeSoon starts a probe, a moment after the last change so that their order is certain. wait waits for its end.
func (inj *injection) probeSoon(b *brokersim.Broker, user string, what privilege) (wait func()) {
	var probing sync.WaitGroup
	probing.Go(func() {
		if clock.Sleep(inj.Context(), time.Millisecond) == nil {
			inj.run.probe(inj.Context(), b, user, what)
		}
	})
	return probing.Wait
}

// longStart is longer than a broker is likely to wait for the coordinator, if it were to give up at all.
const longStart = 11 * time.Second

// restartWithoutQuorum restarts a broker while it cannot reach the coordinator, and probes it with a password that is
// right and a user who has no right. In one case of two the cut lasts longStart longer than scheduled.
func restartWithoutQuorum(d *injection, b *brokersim.Broker) error {
	d.Begin()
	cut := d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.nodes())
	d.takeNodeDown(b, explore.Node.Kill)
	d.EnsureUp(b)
	defer d.probeSoon(b, steadyUser, logIn)()
	defer d.probeSoon(b, "stranger", describeTopic)()
	if d.rng.IntN(2) == 0 {
		d.Notef("for %v longer", longStart)
		_ = clock.Sleep(d.Context(), longStart)
	}
	return d.hold(cut)
}

// startSecurity changes and probes users and rights until faults ends. finish probes each of them once more at every
// broker, and checks all probes.
func (r *run) startSecurity(faults context.Context) (finish func()) {
	if r.plan.security == nil {
		return func() {}
	}
	h := &r.security
	watching, stop := context.WithCancel(r.ctx)
	var watcher, all sync.WaitGroup
	watcher.Go(func() {
		for e := range r.cluster.Events(watching, 0) {
			h.record(e)
		}
	})
	all.Go(func() { r.changeSecurity(faults) })
	for _, b := range r.cluster.Brokers() {
		all.Go(func() {
			rng := rand.New(rand.NewPCG(r.plan.Seed, 5540+uint64(b.ID())))
			for clock.Sleep(faults, randomDuration(rng, time.Millisecond, 2*r.plan.security.ProbeEvery)) == nil {
				user, what := pickRandom(rng, "ann", "ann", "bob", "bob", steadyUser), pickRandom(rng, privilegesToProbe...)
				all.Go(func() { r.probe(r.ctx, b, user, what) }) // A probe that gets no response must not delay the next.
			}
		})
	}
	return func() {
		all.Wait()
		for _, b := range r.cluster.Brokers() {
			r.probe(r.ctx, b, steadyUser, createACL) // If this succeeds, the broker's ACLs may no longer be stale.
			for _, what := range privilegesToProbe {
				r.probe(r.ctx, b, changingUsers[0], what)
			}
		}
		time.Sleep(time.Millisecond) // The watcher reads the last events meanwhile.
		complete := r.ctx.Err() == nil
		stop()
		watcher.Wait()
		for _, err := range h.check() {
			if complete {
				r.errorf("%w", err)
			}
		}
	}
}

// changeSecurity gives and takes passwords and rights until ctx ends. It ignores errors: the events say which changes
// took effect, and when.
func (r *run) changeSecurity(ctx context.Context) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 555))
	var changes sync.WaitGroup
	defer changes.Wait()
	for clock.Sleep(ctx, randomDuration(rng, time.Millisecond, 2*r.plan.security.ChangeEvery)) == nil {
		user, what, adds := pickRandom(rng, changingUsers...), pickRandom(rng, privilegesToProbe...), rng.IntN(2) == 0
		entry := brokersim.Allow(user, what.operation, what.resource)
		if rng.IntN(4) == 0 {
			entry, adds = brokersim.Deny(user, what.operation, what.resource), rng.IntN(4) == 0
		}
		changes.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, 2*timeoutDuringFaults)
			defer cancel()
			switch {
			case what == logIn && adds:
				_ = r.cluster.SetPassword(ctx, user, password)
			case what == logIn:
				_ = r.cluster.DeleteUser(ctx, user)
			case adds:
				_ = r.cluster.Grant(ctx, entry)
			default:
				_ = r.cluster.Revoke(ctx, entry)
			}
		})
	}
}

package simulation

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// generalFaults lists the faults that any plan can enable. The order of each list of faults determines what a seed does.
var generalFaults = []fault{
	{"kill", "kill", onChosenBroker(randomBroker, kill), fullDuration},
	{"bounce", "bounce", onChosenBroker(randomBroker, kill), briefDuration},
	{"power-off", "power off", onChosenBroker(randomBroker, powerOff), fullDuration},
	{"stop", "stop", func(d *injection) error { return d.Apply("stop", randomBroker(d)) }, fullDuration},
	{"wipe", "wipe", onChosenBroker(randomBroker, withClaimedBroker(wipe)), fullDuration},
	{"freeze", "pause", onChosenBroker(randomBroker, withClaimedBroker(freeze)), fullDuration},
	{"isolate", "isolate", onChosenBroker(randomBroker, isolate), fullDuration},
	{"cut-brokers", "cut brokers", func(d *injection) error { return d.hold(d.net().Cut(d.splitEndpoints(d.brokers()))) }, fullDuration},
	{"cut-network", "cut anybody", func(d *injection) error {
		return d.hold(d.net().Cut(d.splitEndpoints(d.brokers(), d.nodes(), clientEnds())))
	}, fullDuration},
	{"cut-clients", "cut clients", func(d *injection) error {
		some, _ := d.splitEndpoints(d.brokers())
		return d.hold(d.net().Cut(some, clientEnds()))
	}, fullDuration},
	{"cut-one-way", "one way", func(d *injection) error { return d.hold(d.net().OneWay(d.splitEndpoints(d.brokers(), d.nodes()))) }, fullDuration},
	{"slow-network", "latency", func(d *injection) error {
		a, b := d.splitEndpoints(d.brokers(), d.nodes(), clientEnds())
		return d.hold(d.net().Latency(a, b, millis(d.rng, 1, 400), millis(d.rng, 1, 300)))
	}, fullDuration},
	{"lose-packets", "loss", func(d *injection) error {
		all := slices.Concat(d.brokers(), d.nodes(), clientEnds())
		return d.hold(d.net().Loss(all, all, 0.05+0.9*d.rng.Float64()))
	}, fullDuration},
	{"slow-disk", "slow disk", onChosenBroker(randomBroker, slowDisk), fullDuration},
	{"slow-coordinator-disk", "slow coordinator disk", func(d *injection) error {
		return d.hold(d.pickCoordinatorNode().Disk().Slow(millis(d.rng, 1, 200), millis(d.rng, 1, 500)))
	}, fullDuration},
	{"intercept", "intercept", intercept, fullDuration},
	{"kill-coordinator", "kill coordinator", func(d *injection) error { return d.Apply("kill", d.pickCoordinatorNode()) }, fullDuration},
	{"power-off-coordinator", "power off coordinator", func(d *injection) error { return d.Apply("power-off", d.pickCoordinatorNode()) }, fullDuration},
	{"freeze-coordinator", "pause coordinator", func(d *injection) error { return d.Apply("pause", d.pickCoordinatorNode()) }, fullDuration},
	{"isolate-coordinator", "isolate coordinator", func(d *injection) error { return d.hold(d.pickCoordinatorNode().Isolate()) }, fullDuration},
	{"elect-preferred-leaders", "preferred election", electPreferredLeaders, noDuration},
	{"kill-leaders", "leaders in a row", func(d *injection) error { return d.killLeaders(pickRandom(d.rng, d.run.plan.partitions()...)) }, noDuration},
	{"restart-all", "restart of all", restartAll, fullDuration},
	{"delete-records", "delete records", deleteRecords, noDuration},
	{"fill-disk", "full disk", onChosenBroker(randomBroker, withClaimedBroker(fillDisk)), fullDuration},
	{"fail-disk", "failing disk", onChosenBroker(randomBroker, withClaimedBroker(failDisk)), fullDuration},
	{"flip-bit", "rot", onChosenBroker(randomBroker, withClaimedBroker(flipBit)), fullDuration},
}

func kill(d *injection, b *brokersim.Broker) error { return d.Apply("kill", b) }

// isolate does not claim the broker, so that other faults can restart it meanwhile.
func isolate(d *injection, b *brokersim.Broker) error { return d.hold(b.Isolate()) }

// stop is the controlled shutdown of a broker.
func stop(n explore.Node) error { return n.(*brokersim.Broker).Stop() }

func powerOff(d *injection, b *brokersim.Broker) error {
	if d.run.plan.powerIsHarmless() {
		return d.On(b, func(i *explore.Injection) error { return i.HoldDown(b.PowerOff) })
	}
	return d.Apply("power-off", b)
}

// wipe ends a broker in one of three ways, and erases its disk.
func wipe(d *injection, b *brokersim.Broker) error {
	return d.LoseRecords(func() error {
		d.Begin()
		d.takeNodeDown(b, pickRandom(d.rng, stop, explore.Node.Kill, explore.Node.PowerOff))
		return d.HoldDown(b.Wipe)
	})
}

// freeze pauses a broker. In one case of four the broker is then killed instead of resumed.
func freeze(d *injection, b *brokersim.Broker) error {
	b.Pause()
	d.Hold()
	if d.rng.IntN(4) > 0 {
		b.Resume()
		return nil
	}
	d.Notef("%s is killed while paused", b.Name())
	d.takeNodeDown(b, explore.Node.Kill)
	d.EnsureUp(b)
	return nil
}

// intercept delays or drops one kind of request. For requests that change something,
// the interesting case is that the response is lost after the request took effect.
func intercept(d *injection) error {
	m := pickRandom(d.rng, []struct {
		key      kmsg.Key
		from, to []brokersim.End
	}{
		{kmsg.AlterPartition, d.brokers(), d.nodes()},
		{kmsg.BrokerHeartbeat, d.brokers(), d.nodes()},
		{kmsg.BrokerRegistration, d.brokers(), d.nodes()},
		{kmsg.AllocateProducerIDs, d.brokers(), d.nodes()},
		{kmsg.Fetch, d.brokers(), d.brokers()},
		{kmsg.Fetch, d.brokers(), d.nodes()},
		{kmsg.Fetch, clientEnds(), d.brokers()},
		{kmsg.Produce, clientEnds(), d.brokers()},
		{kmsg.InitProducerID, clientEnds(), d.brokers()},
		{kmsg.Metadata, clientEnds(), d.brokers()},
	}...)
	return d.interceptAPI(m.from, m.to, m.key)
}

// interceptAPI delays the requests of one API, or drops them, or drops their responses.
func (inj *injection) interceptAPI(from, to []brokersim.End, key kmsg.Key) error {
	if inj.rng.IntN(2) == 0 {
		from = from[:1+inj.rng.IntN(len(from))]
	}
	actions := []brokersim.Action{brokersim.Delay(millis(inj.rng, 5, 3000)), brokersim.DropRequest, brokersim.DropResponse}
	return inj.hold(inj.net().Intercept(from, to, key.Int16(), pickRandom(inj.rng, actions...)))
}

// electPreferredLeaders asks for the preferred leader of every partition, as an operator would.
func electPreferredLeaders(d *injection) error {
	d.Begin()
	return d.run.withClient(d.Context(), 5*time.Second, func(ctx context.Context, cl *kgo.Client) error {
		req := kmsg.NewPtrElectLeadersRequest()
		req.TimeoutMillis = 5000
		_, err := req.RequestWith(ctx, cl)
		return err
	})
}

// killLeaders kills one leader of a partition after another, faster than followers can catch up.
func (inj *injection) killLeaders(at metadata.TopicPartition) error {
	for range 2 + inj.rng.IntN(4) {
		if b := inj.run.cluster.Cluster.Leader(at.Topic, at.Partition); b != nil && inj.Run.TryClaim(b.Name()) {
			inj.Notef("%s, the leader of %v", b.Name(), at)
			inj.takeNodeDown(b, explore.Node.Kill)
			clock.Sleep(inj.Context(), millis(inj.rng, 1, 200))
			inj.EnsureUp(b)
			inj.Run.Release(b.Name())
		}
		if clock.Sleep(inj.Context(), millis(inj.rng, 1, 500)) != nil {
			break
		}
	}
	return nil
}

// restartAll ends all nodes at about the same time and starts them again in some other order.
func restartAll(d *injection) error {
	all := d.Run.Nodes()
	if !d.Run.TryClaim(namesOf(all)...) {
		return errors.New("a node had another fault at that time")
	}
	defer d.Run.Release(namesOf(all)...)
	end, how := explore.Node.Kill, "killed"
	if d.run.plan.powerIsHarmless() && d.rng.IntN(2) == 0 {
		end, how = explore.Node.PowerOff, "powered off"
	}
	d.Notef("all nodes are %s", how)
	for _, n := range all {
		d.takeNodeDown(n, end)
	}
	d.Hold()
	d.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, n := range all {
		d.EnsureUp(n)
		clock.Sleep(d.Context(), millis(d.rng, 1, 800))
	}
	return nil
}

func namesOf[N explore.Node](nodes []N) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name())
	}
	return names
}

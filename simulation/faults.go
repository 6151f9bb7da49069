package simulation

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
)

// A fault is one kind of fault. do injects it, waits and undoes it.
type fault struct {
	name string
	do   func(d *injection)
}

// generalFaults lists the faults that any plan can enable.
var generalFaults = []fault{
	{"kill", func(d *injection) { d.restart(d.broker(), process.Kill) }},
	{"bounce", func(d *injection) { d.lasts /= 100; d.restart(d.broker(), process.Kill) }},
	{"power off", exclusive(powerOff)},
	{"stop", func(d *injection) { d.restart(d.broker(), stop) }},
	{"wipe", exclusive(wipe)},
	{"pause", exclusive(pause)},
	{"isolate", func(d *injection) { d.hold(d.broker().Isolate()) }},
	{"cut brokers", func(d *injection) { a, b := d.split(d.brokers()); d.hold(d.net().Cut(a, b)) }},
	{"cut anybody", func(d *injection) {
		a, b := d.split(slices.Concat(d.brokers(), d.nodes(), []brokersim.End{brokersim.Clients}))
		d.hold(d.net().Cut(a, b))
	}},
	{"cut clients", func(d *injection) {
		a, _ := d.split(d.brokers())
		d.hold(d.net().Cut(a, []brokersim.End{brokersim.Clients}))
	}},
	{"one way", func(d *injection) {
		a, b := d.split(slices.Concat(d.brokers(), d.nodes()))
		d.hold(d.net().OneWay(a, b))
	}},
	{"latency", func(d *injection) {
		a, b := d.split(slices.Concat(d.brokers(), d.nodes(), []brokersim.End{brokersim.Clients}))
		d.hold(d.net().Latency(a, b, millis(d.rng, 1, 400), millis(d.rng, 1, 300)))
	}},
	{"loss", func(d *injection) {
		all := slices.Concat(d.brokers(), d.nodes(), []brokersim.End{brokersim.Clients})
		d.hold(d.net().Loss(all, all, 0.05+0.9*d.rng.Float64()))
	}},
	{"slow disk", slowDisk},
	{"slow coordinator disk", func(d *injection) { d.hold(d.node().Disk().Slow(millis(d.rng, 1, 200), millis(d.rng, 1, 500))) }},
	{"intercept", intercept},
	{"kill coordinator", func(d *injection) { d.restart(d.node(), process.Kill) }},
	{"power off coordinator", func(d *injection) { d.restart(d.node(), process.PowerOff) }},
	{"pause coordinator", pauseNode},
	{"isolate coordinator", func(d *injection) { d.hold(d.node().Isolate()) }},
	{"preferred election", elect},
	{"leaders in a row", leadersInARow},
	{"restart of all", restartAll},
	{"delete records", deleteRecords},
	{"full disk", exclusive(fullDisk)},
	{"failing disk", exclusive(failingDisk)},
	{"rot", exclusive(flipBit)},
}

func (d *injection) net() *brokersim.Network { return d.n.run.cluster.Net() }

// hold keeps a fault in force for the injection's duration, and then heals it.
func (d *injection) hold(f *brokersim.Fault) {
	d.logf("%v, for %v", f, d.lasts)
	d.wait()
	f.Heal()
}

// A process is a broker or a coordinator node.
type process interface {
	Name() string
	Process() brokersim.Process
	Start() error
	Kill() error
	PowerOff() error
	Pause()
	Resume()
}

// exclusive returns a fault function that claims a random broker for do, and does nothing if that broker is already claimed.
func exclusive(do func(*injection, *brokersim.Broker)) func(*injection) {
	return func(d *injection) {
		if b := d.broker(); d.n.tryClaim(b.Name()) {
			defer d.n.release(b.Name())
			do(d, b)
		}
	}
}

// restart ends a process one way or another, and starts it after a while.
func (d *injection) restart(p process, end func(process) error) {
	if d.n.tryClaim(p.Name()) {
		defer d.n.release(p.Name())
		d.takeDown(p, end)
	}
}

func (d *injection) takeDown(p process, end func(process) error) {
	d.logf("%s, for %v", p.Name(), d.lasts)
	d.down(p, end)
	d.wait()
	d.ensureUp(p)
}

func (d *injection) down(p process, end func(process) error) {
	if err := end(p); err != nil {
		d.logf("%v", err)
	}
}

// ensureUp starts a process if it is down. A broker may have failed by itself, but only because of its disk.
func (d *injection) ensureUp(p process) {
	state := p.Process()
	if state.Up() {
		return
	}
	b, isBroker := p.(*brokersim.Broker)
	if isBroker && state == brokersim.Failed && !d.n.failedByDiskFault(b) {
		d.n.run.errorf("%s has failed although no disk fault was injected: %s", b.Name(), d.n.failure(b))
	}
	if err := p.Start(); err != nil {
		d.n.run.errorf("%s does not start: %v", p.Name(), err)
	} else if isBroker {
		d.n.noteRestart(b.ID())
	}
}

// stop shuts a broker down cleanly. Coordinator nodes do not support that.
func stop(p process) error { return p.(*brokersim.Broker).Stop() }

func powerOff(d *injection, b *brokersim.Broker) {
	if d.n.run.plan.powerIsHarmless() || d.n.allowRecordLoss(b.ID()) {
		d.takeDown(b, process.PowerOff)
	}
}

func wipe(d *injection, b *brokersim.Broker) {
	if !d.n.allowRecordLoss(b.ID()) {
		return
	}
	end := pick(d.rng, stop, process.Kill, process.PowerOff)
	d.takeDown(b, func(p process) error { return errors.Join(end(p), b.Wipe()) })
}

func pause(d *injection, b *brokersim.Broker) {
	d.logf("%s, for %v", b.Name(), d.lasts)
	b.Pause()
	d.wait()
	if d.rng.IntN(4) == 0 {
		d.logf("%s is killed while paused", b.Name())
		d.down(b, process.Kill)
		d.ensureUp(b)
		return
	}
	b.Resume()
}

func pauseNode(d *injection) {
	n := d.node()
	if !d.n.tryClaim(n.Name()) {
		return
	}
	defer d.n.release(n.Name())
	d.logf("%s, for %v", n.Name(), d.lasts)
	n.Pause()
	d.wait()
	n.Resume()
}

// intercept delays or drops one kind of request. For requests that change something,
// the interesting case is that the response is lost after the request took effect.
func intercept(d *injection) {
	between := []struct {
		key      kmsg.Key
		from, to []brokersim.End
	}{
		{kmsg.AlterPartition, d.brokers(), d.nodes()},
		{kmsg.BrokerHeartbeat, d.brokers(), d.nodes()},
		{kmsg.BrokerRegistration, d.brokers(), d.nodes()},
		{kmsg.AllocateProducerIDs, d.brokers(), d.nodes()},
		{kmsg.Fetch, d.brokers(), d.brokers()},
		{kmsg.Fetch, d.brokers(), d.nodes()},
		{kmsg.Fetch, []brokersim.End{brokersim.Clients}, d.brokers()},
		{kmsg.Produce, []brokersim.End{brokersim.Clients}, d.brokers()},
		{kmsg.InitProducerID, []brokersim.End{brokersim.Clients}, d.brokers()},
		{kmsg.Metadata, []brokersim.End{brokersim.Clients}, d.brokers()},
	}
	m := pick(d.rng, between...)
	d.interceptAPI(m.from, m.to, m.key)
}

// interceptAPI delays the requests of one API, or drops them, or drops their responses.
func (d *injection) interceptAPI(from, to []brokersim.End, key kmsg.Key) {
	if d.rng.IntN(2) == 0 {
		from = from[:1+d.rng.IntN(len(from))]
	}
	actions := []brokersim.Action{brokersim.Delay(millis(d.rng, 5, 3000)), brokersim.DropRequest, brokersim.DropResponse}
	d.hold(d.net().Intercept(from, to, key.Int16(), pick(d.rng, actions...)))
}

// elect asks for the preferred leaders, as an operator would.
func elect(d *injection) {
	cl, err := kgo.NewClient(d.n.run.clientOptions()...)
	if err != nil {
		d.n.run.errorf("client: %v", err)
		return
	}
	defer cl.Close()
	d.logf("of every partition")
	ctx, cancel := context.WithTimeout(d.ctx, 5*time.Second)
	defer cancel()
	req := kmsg.NewPtrElectLeadersRequest()
	req.TimeoutMillis = 5000
	_, _ = req.RequestWith(ctx, cl) // The request may fail during faults, which is fine.
}

// leadersInARow kills one leader of a partition after another, faster than followers can catch up.
func leadersInARow(d *injection) { d.killLeadersInARow(pick(d.rng, d.n.run.plan.partitions()...)) }

func (d *injection) killLeadersInARow(at metadata.TopicPartition) {
	for range 2 + d.rng.IntN(4) {
		b := d.n.run.cluster.Cluster.Leader(at.Topic, at.Partition)
		if b != nil && d.n.tryClaim(b.Name()) {
			d.logf("%v: %s is killed", at, b.Name())
			d.down(b, process.Kill)
			clock.Sleep(d.ctx, millis(d.rng, 1, 200))
			d.ensureUp(b)
			d.n.release(b.Name())
		}
		if clock.Sleep(d.ctx, millis(d.rng, 1, 500)) != nil {
			return
		}
	}
}

// restartAll ends all nodes at about the same time and starts them again in some other order.
func restartAll(d *injection) {
	var all []process
	var names []string
	for _, b := range d.n.run.cluster.Brokers() {
		all, names = append(all, b), append(names, b.Name())
	}
	for _, n := range d.n.run.cluster.Coordinator().Nodes() {
		all, names = append(all, n), append(names, n.Name())
	}
	if !d.n.tryClaim(names...) {
		return
	}
	defer d.n.release(names...)
	end, power := process.Kill, d.n.run.plan.powerIsHarmless() && d.rng.IntN(2) == 0
	if power {
		end = process.PowerOff
	}
	d.logf("power loss %v, for %v", power, d.lasts)
	for _, p := range all {
		d.down(p, end)
	}
	d.wait()
	d.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, p := range all {
		d.ensureUp(p)
		clock.Sleep(d.ctx, millis(d.rng, 1, 800))
	}
}

package simulation

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
)

// slowDisk makes a disk slow for a while.
func slowDisk(d *injection) {
	b := d.broker()
	d.n.addSlowFaults(b.ID(), 1)
	defer d.n.addSlowFaults(b.ID(), -1)
	d.hold(b.Disk().Slow(millis(d.rng, 1, 500), millis(d.rng, 1, 2000)))
}

// fullDisk makes a disk full for a while.
func fullDisk(d *injection, b *brokersim.Broker) {
	d.injectDiskError(b, syscall.ENOSPC, (*brokersim.Disk).Full)
}

// failingDisk makes a disk return I/O errors. After a failed fsync the content of the disk is unknown,
// so a broker that shut down because of it may have lost records.
func failingDisk(d *injection, b *brokersim.Broker) {
	before := d.n.mayHaveLostRecords(b.ID())
	if !d.n.allowRecordLoss(b.ID()) {
		return
	}
	if !d.injectDiskError(b, syscall.EIO, func(disk *brokersim.Disk) *brokersim.Fault { return disk.Fail(syscall.EIO) }) && !before {
		d.n.cancelRecordLoss(b.ID())
	}
}

// injectDiskError makes a disk fail calls with err for a while. The disk's broker may shut down, and is restarted
// when the fault is healed. On a slow disk, a call that began before that may fail long after it; then
// restartFailedBrokers restarts the broker. The result is false if the broker did not shut down and will not.
func (d *injection) injectDiskError(b *brokersim.Broker, err error, how func(*brokersim.Disk) *brokersim.Fault) (harmed bool) {
	d.n.noteDiskError(b.ID(), err)
	f := how(b.Disk())
	d.logf("%v, for %v", f, d.lasts)
	d.wait()
	late := d.n.isSlow(b.ID())
	f.Heal()
	time.Sleep(100 * time.Millisecond) // A broker that hit the fault may still be shutting down.
	gaveUp := !b.Process().Up()
	d.ensureUp(b)
	return gaveUp || late
}

// flipBit corrupts a log whose broker is running, or is shut down first and restarted soon. The corruption may
// stay undetected for long, so the broker counts as having lost records until the end of the run.
func flipBit(d *injection, b *brokersim.Broker) {
	if !d.n.allowRecordLoss(b.ID()) {
		return
	}
	d.n.mu.Lock()
	d.n.corrupted[b.ID()] = true
	d.n.mu.Unlock()
	end := pick(d.rng, nil, nil, stop, process.Kill)
	if end != nil {
		d.down(b, end)
	}
	at := pick(d.rng, d.n.run.plan.partitions()...)
	where, err := b.Rot(at.Topic, at.Partition, d.rng.Float64())
	d.logf("%s: %s, %v; for %v", b.Name(), where, err, d.lasts)
	d.wait()
	d.ensureUp(b)
}

// restartFailedBrokers restarts brokers that shut down because of an injected disk fault, however late that happens.
func (n *nemesis) restartFailedBrokers(ctx context.Context) {
	for clock.Sleep(ctx, 100*time.Millisecond) == nil {
		for _, b := range n.run.cluster.Brokers() {
			if !n.failedByDiskFault(b) || !n.tryClaim(b.Name()) {
				continue
			}
			(&injection{n: n, ctx: ctx, name: "restart after disk fault"}).ensureUp(b)
			n.release(b.Name())
		}
	}
}

// failedByDiskFault reports whether a broker is down because it found a flipped bit, as it may at any time, or
// because its disk returned an error that the nemesis injected during the broker's current process.
// restartFailedBrokers restarts such a broker. A true result stays valid while the caller has claimed the broker.
func (n *nemesis) failedByDiskFault(b *brokersim.Broker) bool {
	if b.Process() != brokersim.Failed {
		return false
	}
	if n.isCorrupted(b.ID()) {
		return true
	}
	why := n.failure(b)
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.diskErrors[b.ID()], func(err error) bool { return strings.HasSuffix(why, ": "+err.Error()) })
}

// failure returns why a broker shut itself down, "" if it did not.
func (n *nemesis) failure(b *brokersim.Broker) string {
	state, _ := n.run.cluster.Snapshot().Broker(b.ID())
	return state.Failure
}

// noteDiskError records that a broker's disk is about to fail calls with err.
func (n *nemesis) noteDiskError(broker int32, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.diskErrors[broker] = append(n.diskErrors[broker], err)
}

// noteRestart records that a broker was started. Its disk works again, and the calls of its previous process are over.
func (n *nemesis) noteRestart(broker int32) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.diskErrors, broker)
}

// addSlowFaults changes the count of the faults that make a broker's disk slow.
func (n *nemesis) addSlowFaults(broker int32, by int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.slow[broker] += by
}

func (n *nemesis) isSlow(broker int32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.slow[broker] > 0
}

func (n *nemesis) isCorrupted(id int32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.corrupted[id]
}

// deleteRecords deletes the older part of a partition whose topic allows deletion (Topic.Forgets).
func deleteRecords(d *injection) {
	places := slices.DeleteFunc(d.n.run.plan.partitions(), func(p metadata.TopicPartition) bool { return !d.n.run.plan.topic(p.Topic).Forgets })
	if len(places) == 0 {
		return
	}
	at := pick(d.rng, places...)
	below := int64(float64(d.n.run.cluster.Partition(at.Topic, at.Partition).HighWatermark) * d.rng.Float64())
	cl, err := kgo.NewClient(d.n.run.clientOptions()...)
	if err != nil {
		d.n.run.errorf("client: %v", err)
		return
	}
	defer cl.Close()
	d.logf("%v below %d", at, below)
	d.n.run.history.Wished(at, below)
	ctx, cancel := context.WithTimeout(d.ctx, 5*time.Second)
	defer cancel()
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: at.Topic, Partition: at.Partition, At: below})
	res, err := kadm.NewClient(cl).DeleteRecords(ctx, offsets)
	if one, ok := res.Lookup(at.Topic, at.Partition); err == nil && ok && one.Err == nil {
		d.logf("%v begins at %d", at, one.LowWatermark)
		d.n.run.history.Granted(at, one.LowWatermark)
	}
}

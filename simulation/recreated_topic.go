package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// recreatedTopic is a topic that is repeatedly created, written to and deleted under the same name.
// Brokers that were down meanwhile find logs of its earlier incarnations on their disks.
const recreatedTopic = "guest"

// timeoutDuringFaults limits each operation on recreatedTopic or a temporaryGroup while there are faults. A
// broker may keep executing a request for that long, even if its client has given up or has asked another broker.
const timeoutDuringFaults = 3 * time.Second

// recreateRepeatedly creates, writes and deletes recreatedTopic until ctx ends. The responses are not checked,
// because a broker that is cut off may serve an earlier incarnation for a while.
func (r *run) recreateRepeatedly(ctx context.Context) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 7))
	for incarnation := 0; clock.Sleep(ctx, millis(rng, 1, 1000)) == nil; incarnation++ {
		if r.createRecreatedTopic(timeoutDuringFaults) == nil {
			_, _ = r.writeRecreatedTopic(timeoutDuringFaults, incarnation, 1+rng.IntN(20))
			clock.Sleep(ctx, millis(rng, 1, 1000))
		}
		_ = r.deleteRecreatedTopic(timeoutDuringFaults)
	}
}

// checkRecreatedTopic checks that recreatedTopic can be created once more when all faults are healed, and that it
// has no records of its earlier incarnations.
func (r *run) checkRecreatedTopic() {
	time.Sleep(timeoutDuringFaults + time.Second) // Otherwise an earlier delete request could hit the last incarnation.
	err := r.deleteRecreatedTopic(recoveryTimeout)
	if err == nil {
		err = r.createRecreatedTopic(recoveryTimeout)
		r.waitUntil(metadataCaughtUp()) // A client that gets the old topic from a stale broker never switches to the new one.
	}
	var acked []*kgo.Record
	if err == nil {
		acked, err = r.writeRecreatedTopic(recoveryTimeout, -1, 10)
	}
	if err == nil {
		err = r.readRecreatedTopic(acked)
	}
	if err != nil {
		r.errorf("the topic %s, after the last fault was healed: %w", recreatedTopic, err)
	}
}

// metadataCaughtUp holds when every running broker has replayed the whole metadata log.
func metadataCaughtUp() brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		for _, b := range s.Brokers {
			if b.Process.Up() && b.Offset < s.Offset {
				return false, fmt.Sprintf("broker %d to know metadata offset %d; it knows %d", b.ID, s.Offset, b.Offset)
			}
		}
		return true, ""
	}
}

// createRecreatedTopic creates the next incarnation of recreatedTopic.
func (r *run) createRecreatedTopic(timeout time.Duration) error {
	t := r.plan.Topics[0]
	configs := map[string]*string{"min.insync.replicas": kadm.StringPtr(fmt.Sprint(t.MinISR))}
	if r.plan.Synced {
		configs["flush.messages"] = kadm.StringPtr("1")
	}
	return r.asAdmin(r.ctx, timeout, func(ctx context.Context, adm *kadm.Client) error {
		_, err := adm.CreateTopic(ctx, t.Partitions, int16(t.RF), configs, recreatedTopic)
		return err
	})
}

// deleteRecreatedTopic deletes recreatedTopic, if it exists.
func (r *run) deleteRecreatedTopic(timeout time.Duration) error {
	return r.asAdmin(r.ctx, timeout, func(ctx context.Context, adm *kadm.Client) error {
		_, err := adm.DeleteTopic(ctx, recreatedTopic)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		}
		return err
	})
}

// asAdmin calls f with an admin client.
func (r *run) asAdmin(ctx context.Context, timeout time.Duration, f func(context.Context, *kadm.Client) error) error {
	return r.withClient(ctx, timeout, func(ctx context.Context, cl *kgo.Client) error {
		adm := kadm.NewClient(cl)
		adm.SetTimeoutMillis(int32(timeout.Milliseconds()))
		return f(ctx, adm)
	})
}

// withClient calls f with a new client and a context that ends after timeout.
func (r *run) withClient(ctx context.Context, timeout time.Duration, f func(context.Context, *kgo.Client) error) error {
	cl, err := kgo.NewClient(r.clientOptions()...)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return f(ctx, cl)
}

// writeRecreatedTopic writes n records to the first partition, one after the other, and returns them.
func (r *run) writeRecreatedTopic(timeout time.Duration, incarnation, n int) (acked []*kgo.Record, err error) {
	cl, err := kgo.NewClient(r.clientOptions(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.DefaultProduceTopic(recreatedTopic))...)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	for i := range n {
		record := kgo.StringRecord(fmt.Sprintf("incarnation %d, record %d", incarnation, i))
		if err := cl.ProduceSync(ctx, record).FirstErr(); err != nil {
			return acked, err
		}
		acked = append(acked, record)
	}
	return acked, nil
}

// readRecreatedTopic returns an error unless the first partition has these records, from its beginning.
func (r *run) readRecreatedTopic(acked []*kgo.Record) error {
	cl, err := kgo.NewClient(r.clientOptions(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{recreatedTopic: {0: kgo.NewOffset().At(0)}}))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	for next := 0; next < len(acked); {
		fetches := cl.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("%d of %d records were read after %v", next, len(acked), recoveryTimeout)
		}
		for _, got := range fetches.Records() {
			if got.Offset != int64(next) || string(got.Value) != string(acked[next].Value) {
				return fmt.Errorf("%q is at offset %d instead of %q at %d", got.Value, got.Offset, acked[next].Value, next)
			}
			next++
		}
	}
	return nil
}

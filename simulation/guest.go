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
	"github.com/brokersim/brokersim/internal/clock"
)

// guest is a topic that is created, written to and deleted, again and again, under the same name.
// Brokers that were away meanwhile find logs of earlier lives on their disks.
const guest = "guest"

// guestPatience is how long each thing that is done to the guest may take while there are faults. A
// broker may carry a request out for as long, even if its client has given up or has asked another one.
const guestPatience = 3 * time.Second

// comeAndGo lets the guest come and go until ctx ends. What is told of it meanwhile is not checked: a
// broker that is cut off may serve an earlier life for a while.
func (r *run) comeAndGo(ctx context.Context) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 7))
	for life := 0; clock.Sleep(ctx, millis(rng, 1, 1000)) == nil; life++ {
		if r.guestComes(guestPatience) == nil {
			_, _ = r.guestIsWritten(guestPatience, life, 1+rng.IntN(20))
			clock.Sleep(ctx, millis(rng, 1, 1000))
		}
		_ = r.guestGoes(guestPatience)
	}
}

// guestStays checks that the guest can come once more when everything is healed, and that it has
// nothing of its earlier lives.
func (r *run) guestStays() {
	time.Sleep(guestPatience + time.Second) // an earlier request to delete the guest would hit its last life
	err := r.guestGoes(patience)
	if err == nil {
		err = r.guestComes(patience)
		r.become(everybodyKnows()) // a client that still hears of an earlier life from some broker never takes to the next one
	}
	var acked []*kgo.Record
	if err == nil {
		acked, err = r.guestIsWritten(patience, -1, 10)
	}
	if err == nil {
		err = r.guestIsRead(acked)
	}
	if err != nil {
		r.wrong("the topic %s, after the last fault was healed: %w", guest, err)
	}
}

// everybodyKnows holds when every broker that runs has heard of everything that was decided.
func everybodyKnows() brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		for _, b := range s.Brokers {
			if b.Process.Up() && b.Offset < s.Offset {
				return false, fmt.Sprintf("broker %d to know metadata offset %d; it knows %d", b.ID, s.Offset, b.Offset)
			}
		}
		return true, ""
	}
}

// guestComes creates the topic.
func (r *run) guestComes(patience time.Duration) error {
	t := r.plan.Topics[0]
	configs := map[string]*string{"min.insync.replicas": kadm.StringPtr(fmt.Sprint(t.MinISR))}
	if r.plan.Synced {
		configs["flush.messages"] = kadm.StringPtr("1")
	}
	return r.asAdmin(patience, func(ctx context.Context, adm *kadm.Client) error {
		_, err := adm.CreateTopic(ctx, t.Partitions, int16(t.RF), configs, guest)
		return err
	})
}

// guestGoes deletes the topic, if there is one.
func (r *run) guestGoes(patience time.Duration) error {
	return r.asAdmin(patience, func(ctx context.Context, adm *kadm.Client) error {
		_, err := adm.DeleteTopic(ctx, guest)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		}
		return err
	})
}

// asAdmin calls f with an admin client.
func (r *run) asAdmin(patience time.Duration, f func(context.Context, *kadm.Client) error) error {
	return r.withClient(patience, func(ctx context.Context, cl *kgo.Client) error {
		adm := kadm.NewClient(cl)
		adm.SetTimeoutMillis(int32(patience.Milliseconds()))
		return f(ctx, adm)
	})
}

// withClient calls f with a new client and a context that ends after timeout.
func (r *run) withClient(timeout time.Duration, f func(context.Context, *kgo.Client) error) error {
	cl, err := kgo.NewClient(r.clientOptions()...)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	return f(ctx, cl)
}

// guestIsWritten writes n records to the first partition, one after the other, and returns them.
func (r *run) guestIsWritten(patience time.Duration, life, n int) (acked []*kgo.Record, err error) {
	cl, err := kgo.NewClient(r.clientOptions(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.DefaultProduceTopic(guest))...)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	for i := range n {
		record := kgo.StringRecord(fmt.Sprintf("life %d, record %d", life, i))
		if err := cl.ProduceSync(ctx, record).FirstErr(); err != nil {
			return acked, err
		}
		acked = append(acked, record)
	}
	return acked, nil
}

// guestIsRead returns an error unless the first partition has these records, from its beginning.
func (r *run) guestIsRead(acked []*kgo.Record) error {
	cl, err := kgo.NewClient(r.clientOptions(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{guest: {0: kgo.NewOffset().At(0)}}))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	for next := 0; next < len(acked); {
		fetches := cl.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("%d of %d records were read after %v", next, len(acked), patience)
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

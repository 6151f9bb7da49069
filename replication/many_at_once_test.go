package replication

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// TestManyAtOnce lets producers, followers, readers and elections work on one replica at the same
// time. Whatever was acked must be in the log where the ack said, under the epoch that it said.
func TestManyAtOnce(t *testing.T) { manyAtOnce(t, standalone(t, vfs.NewMem(1), 0)) }

// TestManyAtOnceSynced is the same with syncs, which the producers share.
func TestManyAtOnceSynced(t *testing.T) {
	r := standalone(t, vfs.NewMem(1), 0)
	r.Log().SetConfig(partition.Config{FlushMessages: 1})
	manyAtOnce(t, r)
}

func manyAtOnce(t *testing.T, r *Replica) {
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var epoch atomic.Int32
	change := func() {
		e := epoch.Add(1)
		if e%5 == 4 {
			r.Apply(following(1, e), time.Now())
		} else {
			r.Apply(led(e, 1, 2, 3), time.Now())
		}
	}
	change()

	var mu sync.Mutex
	acked := map[int64]string{}
	epochs := map[int64]int32{}
	attempted := make(chan struct{})
	for p := range 4 {
		all.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				select {
				case attempted <- struct{}{}:
				default:
				}
				value := fmt.Sprintf("%d-%d", p, i)
				a, err := r.Append(ctx, newBatch(time.Now(), nil, value), acksAll, time.Now())
				if err == nil {
					err = r.AwaitCommitted(ctx, a)
				}
				if err != nil {
					if !errors.Is(err, metadata.ErrNotLeaderOrFollower) && !errors.Is(err, metadata.ErrRequestTimedOut) {
						t.Errorf("produce: %v", err)
					}
					continue
				}
				mu.Lock()
				if old, ok := acked[a.BaseOffset]; ok {
					t.Errorf("%s and %s were acked at offset %d", old, value, a.BaseOffset)
				}
				acked[a.BaseOffset], epochs[a.BaseOffset] = value, a.Epoch
				mu.Unlock()
			}
		})
	}
	for _, broker := range []int32{1, 3} {
		all.Go(func() {
			at, last := int64(0), int32(-1)
			var buf []byte
			changes := make(changeSignal, 1)
			r.Subscribe(changes)
			for ; ctx.Err() == nil; changes.wait(ctx) {
				res := r.Read(buf[:0], followerRead(broker, at, epoch.Load(), last), time.Now())
				buf = res.Records
				switch {
				case res.Err != nil:
					continue
				case res.Diverging != nil:
					at, last = res.Diverging.Offset, res.Diverging.Epoch
				}
				if res.Diverging != nil || len(res.Records) > 0 {
					changes.News(r, anyChange) // there may be more
				}
				got, err := readBatches(res.Records)
				if err != nil {
					t.Errorf("broker %d reads at %d: %v", broker, at, err)
				}
				for _, b := range got {
					if b.base != at {
						t.Errorf("broker %d wants %d and gets %d", broker, at, b.base)
					}
					at, last = b.base+int64(len(b.values)), b.epoch
				}
			}
		})
	}
	all.Go(func() {
		changes := make(changeSignal, 1)
		r.Subscribe(changes)
		for ; ctx.Err() == nil; changes.wait(ctx) {
			var s countingSubscriber
			r.Subscribe(&s)
			_ = r.Status()
			r.Tick(time.Now())
			_, _, _ = r.EndOffset(-1)
			r.Unsubscribe(&s)
		}
	})
	rng := rand.New(rand.NewPCG(1, 1))
	for range 60 {
		for range rng.IntN(40) {
			<-attempted
		}
		change()
	}
	stop()
	all.Wait()

	n := &node{w: &world{fail: t.Fatalf}, log: r.Log()}
	in := entries(n.batches(), t.Errorf, 2)
	require.Greater(t, len(acked), 50)
	for at, value := range acked {
		require.Equal(t, entry{value, epochs[at]}, in[at])
	}
	t.Logf("%d acked in %d epochs", len(acked), epoch.Load())
}

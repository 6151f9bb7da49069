package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/clock"
)

// A program is a Program at work.
type program struct {
	Program
	run *run

	mu     sync.Mutex
	epochs map[int64]int16 // by producer id, the highest epoch that an instance has begun with
}

// keepRunning starts one instance after another until stop ends. Until ctx ends it does not wait
// for an instance to give up: it kills it, or takes it for dead and leaves it as a zombie.
func (p *program) keepRunning(ctx, stop context.Context, rng *rand.Rand) {
	var all sync.WaitGroup
	defer all.Wait()
	for life := 0; stop.Err() == nil; life++ {
		in := &instance{program: p, name: fmt.Sprint(p.ID, ".", life), rng: rand.New(rand.NewPCG(rng.Uint64(), 9)), wild: ctx}
		lives, kill := context.WithCancel(stop)
		all.Go(func() {
			defer kill()
			in.live(lives)
		})
		if clock.Sleep(lives, between(rng, p.Lives/4, 2*p.Lives)); ctx.Err() != nil {
			<-lives.Done()
		}
		if stands := millis(rng, 1, 3000); rng.IntN(2) == 0 {
			all.Go(func() {
				defer kill()
				in.standStill(lives, stands)
				clock.Sleep(lives, 2*time.Second)
			})
		} else {
			kill()
		}
		clock.Sleep(stop, millis(rng, 5, 2000))
	}
}

func (p *program) begins(id int64, epoch int16) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epochs[id] = max(p.epochs[id], epoch)
}

// fenced reports whether an instance has begun with a later epoch than a record was written in.
func (p *program) fenced(rec *kgo.Record) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return rec.ProducerEpoch < p.epochs[rec.ProducerID]
}

// An instance is one process of a program.
type instance struct {
	*program
	name     string
	rng      *rand.Rand
	wild     context.Context // until it ends, the instance aborts and dawdles when it likes
	wires    wires
	producer *history.Producer
	cl       *kgo.Client
	session  *kgo.GroupTransactSession // of a copier
	written  int                       // records
	lasting  string                    // a key of balances that has one committed record
	// straggler says that a request may still be on its way. TV1 would count it for the next
	// transaction (KIP-890), so there the instance makes way for one with a later epoch.
	straggler atomic.Bool
	// stall is how long the instance stands still just before its next EndTxn, with all else done.
	stall atomic.Int64
}

// live makes one transaction after another until one fails or ctx ends. Then the instance dies
// without a word, wherever it is.
func (in *instance) live(ctx context.Context) {
	if err := in.connect(ctx); err != nil {
		in.run.wrong("%s: %v", in.name, err)
		return
	}
	defer in.cl.Close()
	defer in.wires.die()
	defer context.AfterFunc(ctx, in.wires.die)()
	id, epoch, err := in.cl.ProducerID(ctx)
	if err != nil {
		return
	}
	in.begins(id, epoch)
	step := in.write
	if in.Copies {
		step = in.copy
	}
	for err == nil && ctx.Err() == nil && (in.run.plan.Transactions.onlyTV2() || !in.straggler.Load()) {
		err = step(ctx)
	}
}

func (in *instance) connect(ctx context.Context) (err error) {
	t := in.run.plan.Transactions
	in.producer, in.wires.dial = in.run.records.Producer(in.name), in.dial
	in.wires.tap = func(string) *tap {
		return &tap{asked: func(key int16) { in.asks(ctx, key) }, answered: func(_, _ int16, _ time.Time) {}}
	}
	opts := append(in.run.producerOptions(), kgo.TransactionalID(in.ID), kgo.TransactionTimeout(t.Timeout),
		kgo.Dialer(in.wires.Dial), kgo.WithHooks(in), kgo.WithContext(ctx))
	if !in.Copies {
		in.cl, err = kgo.NewClient(opts...)
		return err
	}
	balancer := kgo.RangeBalancer()
	if t.Cooperative {
		balancer = kgo.CooperativeStickyBalancer()
	}
	in.session, err = kgo.NewGroupTransactSession(append(opts, kgo.ConsumerGroup(copiers), kgo.ConsumeTopics(entries),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(300*time.Millisecond),
		kgo.SessionTimeout(t.Session), kgo.RebalanceTimeout(t.Session), kgo.HeartbeatInterval(t.Session/4), kgo.Balancers(balancer))...)
	if err == nil {
		in.cl = in.session.Client()
	}
	return err
}

// dial takes its time to fail. kgo repeats AddPartitionsToTxn without a pause while the id's broker
// refuses connections, and virtual time would stand still.
func (in *instance) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	conn, err := in.run.cluster.Dial(ctx, network, addr)
	if err != nil {
		clock.Sleep(ctx, 20*time.Millisecond)
	}
	return conn, err
}

// asks is called with the API key of each request, before it leaves.
func (in *instance) asks(ctx context.Context, key int16) {
	if kmsg.Key(key) == kmsg.EndTxn && in.stall.Load() > 0 {
		in.standStill(ctx, time.Duration(in.stall.Swap(0)))
	}
}

func (in *instance) standStill(ctx context.Context, d time.Duration) {
	defer in.wires.freeze()()
	clock.Sleep(ctx, d)
}

// OnBrokerE2E is how kgo tells what has become of each request.
func (in *instance) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if k := kmsg.Key(key); e2e.Err() != nil && (k == kmsg.Produce || k == kmsg.TxnOffsetCommit || k == kmsg.EndTxn) {
		in.straggler.Store(true)
	}
}

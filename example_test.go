package brokersim_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
)

// quick returns a franz-go client that finds a new leader at once instead of
// after some seconds, its default. Any other Kafka client works, too.
func quick(c *brokersim.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(franz.Reach(c, opts...),
		kgo.MetadataMinAge(20*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func ExampleNew() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	client := quick(c, kgo.DefaultProduceTopic("orders"))
	defer client.Close()
	r, err := client.ProduceSync(ctx, kgo.StringRecord("one pizza")).First()
	fmt.Println(r.Topic, r.Partition, r.Offset, err)
	// Output: orders 0 0 <nil>
}

func ExampleBroker_Kill() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	old := c.Leader("orders", 0)
	old.Kill()
	if err := c.Wait(ctx, brokersim.NewLeader("orders", 0, old.ID())); err != nil {
		log.Fatal(err)
	}
	p := c.Partition("orders", 0)
	fmt.Println("epoch", p.LeaderEpoch, "in sync", len(p.ISR), "the old leader is", old.Process())
	// Output: epoch 1 in sync 2 the old leader is killed
}

func ExampleBroker_Start() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	b := c.Broker(2)
	b.Kill()
	fmt.Println(b.Process(), b.Kill())
	b.Start() // the same id, address and disk
	if err := c.Wait(ctx, brokersim.FullISR()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(b.Process())
	// Output:
	// killed broker 2 is not running: it is killed
	// running
}

func ExampleBroker_Isolate() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	zombie := c.Leader("orders", 0)
	cut := zombie.Isolate() // its clients stay connected
	if err := c.Wait(ctx, brokersim.NewLeader("orders", 0, zombie.ID())); err != nil {
		log.Fatal(err)
	}
	fmt.Println("the others have elected; faults in force:", len(c.Snapshot().Faults))
	cut.Heal()
	if err := c.Wait(ctx, brokersim.FullISR()); err != nil {
		log.Fatal(err)
	}
	fmt.Println("it follows now; faults in force:", len(c.Snapshot().Faults))
	// Output:
	// the others have elected; faults in force: 1
	// it follows now; faults in force: 0
}

// The leader dies when it has stored an order but the ack has not arrived yet. The client sends
// the order again, and the next leader recognises it.
func ExampleNetwork_Intercept() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	client := quick(c, kgo.DefaultProduceTopic("orders"))
	defer client.Close()

	leader := c.Leader("orders", 0)
	acks := c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(leader.ID())},
		kmsg.Produce.Int16(), brokersim.HoldResponse)
	client.Produce(ctx, kgo.StringRecord("one pizza"), nil)
	if err := c.Wait(ctx, brokersim.Replicated("orders", 0, 1)); err != nil {
		log.Fatal(err)
	}
	leader.Kill()
	acks.Heal()

	err = client.Flush(ctx)
	fmt.Println("the log ends at", c.Partition("orders", 0).HighWatermark, err)
	// Output: the log ends at 1 <nil>
}

func ExampleCluster_Wait() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	canceled, cancel := context.WithCancel(ctx)
	cancel()
	err = c.Wait(canceled, brokersim.NotInISR("orders", 0, 3))
	_, missing, _ := strings.Cut(err.Error(), " for ") // before that, it says how long it waited
	fmt.Println(missing)
	// Output: broker 3 to leave the ISR of orders-0: it is [1 2 3]: context canceled
}

func ExampleCluster_Events() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	since := c.Snapshot().Seq
	c.Leader("orders", 0).Kill()
	for e := range c.Events(ctx, since) {
		switch e.Kind {
		case event.BrokerGone, event.BrokerFenced, event.LeaderElected:
			fmt.Println(e.Kind)
		}
		if e.Kind == event.LeaderElected {
			break
		}
	}
	// Output:
	// broker.gone
	// broker.fenced
	// leader.elected
}

func ExampleCluster_Dump() {
	c, err := brokersim.New(context.Background(), brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	c.Dump(os.Stderr)
	// Output:
}

// Two consumers share a topic. When one leaves, the other one owns everything.
func ExampleGroupStable() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 2, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	ann := quick(c, kgo.ClientID("ann"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.HeartbeatInterval(50*time.Millisecond))
	defer ann.Close()
	bob := quick(c, kgo.ClientID("bob"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.HeartbeatInterval(50*time.Millisecond))
	if err := c.Wait(ctx, brokersim.GroupStable("billing", 2)); err != nil {
		log.Fatal(err)
	}
	bob.Close()
	if err := c.Wait(ctx, brokersim.GroupStable("billing", 1)); err != nil {
		log.Fatal(err)
	}
	g, _ := c.Snapshot().Group("billing")
	for _, m := range g.Members {
		fmt.Println(m.ClientID, "owns", m.Owns)
	}
	// Output: ann owns map[orders:[0 1]]
}

// A producer aborts one transaction and commits the next. A read_committed consumer skips the aborted record.
func Example_transactions() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	producer := quick(c, kgo.TransactionalID("checkout"), kgo.DefaultProduceTopic("orders"))
	defer producer.Close()
	write := func(value string, end kgo.TransactionEndTry) {
		if err := producer.BeginTransaction(); err != nil {
			log.Fatal(err)
		}
		if err := producer.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr(); err != nil {
			log.Fatal(err)
		}
		if err := producer.EndTransaction(ctx, end); err != nil {
			log.Fatal(err)
		}
		if err := c.Wait(ctx, brokersim.TransactionEnded("checkout")); err != nil {
			log.Fatal(err)
		}
		t, _ := c.Snapshot().Transaction("checkout")
		fmt.Println(value+":", t.State)
	}
	write("one salad", kgo.TryAbort)
	write("one pizza", kgo.TryCommit)

	consumer := quick(c, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	var records []*kgo.Record
	for len(records) == 0 {
		records = consumer.PollFetches(ctx).Records()
	}
	fmt.Printf("the first visible record is %q, at offset %d\n", records[0].Value, records[0].Offset) // a marker has offset 1
	// Output:
	// one salad: CompleteAbort
	// one pizza: CompleteCommit
	// the first visible record is "one pizza", at offset 2
}

// Each client dials through its own link, so a fault can affect one client and leave the others alone.
func ExampleLink() {
	ctx := context.Background()
	c, err := brokersim.New(ctx, brokersim.Topic("orders", 1, 3))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	reachesBroker := func(link *brokersim.Link) bool {
		client, err := kgo.NewClient(kgo.SeedBrokers(link.Addrs()...), kgo.Dialer(link.Dial))
		if err != nil {
			log.Fatal(err)
		}
		defer client.Close()
		return client.Ping(ctx) == nil
	}
	ann, bob := c.Client("ann"), c.Client("bob")
	ann.Kill()
	fmt.Println("ann:", reachesBroker(ann))
	fmt.Println("bob:", reachesBroker(bob))
	fmt.Println("ann, restarted:", reachesBroker(c.Client("ann")))
	// Output:
	// ann: false
	// bob: true
	// ann, restarted: true
}

// The first FindCoordinator request creates __consumer_offsets. By default the request waits for that. With Strict it
// fails as in Kafka, and the client must retry.
func ExampleStrict() {
	findCoordinator := func(opts ...brokersim.Option) error {
		ctx := context.Background()
		c, err := brokersim.New(ctx, opts...)
		if err != nil {
			log.Fatal(err)
		}
		defer c.Close()
		client := quick(c)
		defer client.Close()

		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorKeys = []string{"billing"}
		resp, err := req.RequestWith(ctx, client.Broker(1)) // a request to one broker is not retried
		if err != nil {
			log.Fatal(err)
		}
		return kerr.ErrorForCode(resp.Coordinators[0].ErrorCode)
	}
	fmt.Println("default:", findCoordinator())
	fmt.Println("strict:", findCoordinator(brokersim.Strict()))
	// Output:
	// default: <nil>
	// strict: COORDINATOR_NOT_AVAILABLE: The coordinator is not available.
}

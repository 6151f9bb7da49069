package services

import (
	"context"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// kafka-go sends commits and heartbeats over one connection. A goroutine that finds the other one's response there unlocks a
// mutex and locks it again, until the other one has taken the response. Unless the overlay interrupts that loop, the run makes
// no progress, and a correct consumer fails. Some of Replay's ten seeds reach the loop without any fault.
func TestKafkaGo_CommitsDuringAHeartbeat(t *testing.T) {
	clustertest.NeedOverlay(t)
	for name, start := range map[string]func(*brokertest.Run){
		"Go": func(r *brokertest.Run) {
			r.Go("billing", func(ctx context.Context, p *brokertest.Program) error {
				return commitAtHeartbeats(ctx, p.Addrs(), &kafka.Dialer{DialFunc: p.Dial})
			})
		},
		"Exec": func(r *brokertest.Run) {
			r.Exec("billing", func() { check(commitAtHeartbeats(context.Background(), brokers(), kafka.DefaultDialer)) })
		},
	} {
		story := func(r *brokertest.Run) {
			c := r.Start(brokersim.Topic("orders", 1, 3))
			franz.Write(r, franz.Client(r, c), "orders", make([]string, 30)...)
			start(r)
			c.Must(c.CaughtUp("billing"))
			r.Calm()
		}
		t.Run(name+"WithoutFaults", func(t *testing.T) { brokertest.Replay(t, story, "seed 1") })
		t.Run(name+"WithFaults", func(t *testing.T) { search(t, story) })
	}
}

// commitAtHeartbeats commits each record. Every tenth takes as long as the interval between heartbeats.
func commitAtHeartbeats(ctx context.Context, addrs []string, dialer *kafka.Dialer) error {
	const interval = 3 * time.Second
	orders := kafka.NewReader(kafka.ReaderConfig{Brokers: addrs, GroupID: "billing", Topic: "orders", Dialer: dialer, HeartbeatInterval: interval})
	defer orders.Close()
	for {
		order, err := orders.FetchMessage(ctx)
		if err != nil {
			return err
		}
		if order.Offset%10 == 0 {
			time.Sleep(interval)
		}
		if err := orders.CommitMessages(ctx, order); err != nil {
			return err
		}
	}
}

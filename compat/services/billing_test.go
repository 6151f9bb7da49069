package services

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

func TestBilling_Sarama(t *testing.T)    { search(t, billing(saramaBilling)) }
func TestBilling_FranzGo(t *testing.T)   { search(t, billing(franzBilling)) }
func TestBilling_Watermill(t *testing.T) { search(t, billing(watermillBilling)) }

// A Writer keeps its connections in the package-level variable DefaultTransport, so each start needs its own.
func TestBilling_KafkaGo(t *testing.T) {
	search(t, billing(func() {
		kafka.DefaultTransport = &kafka.Transport{}
		kafkaGoBilling()
	}, brokertest.Globals(&kafka.DefaultTransport)))
}

// billing returns the story of every billing program: two instances must write at least one bill for each order.
func billing(main func(), opts ...brokertest.ExecOption) func(*brokertest.Run) {
	const orders = 30
	opts = append(opts, args())
	return func(r *brokertest.Run) {
		c := r.Start(topic("orders"), topic("bills"))
		r.Exec("billing-1", main, opts...)
		r.Exec("billing-2", main, opts...)
		shop := franz.Client(r, c, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
		for i := range orders {
			franz.Write(r, shop, "orders", fmt.Sprint("order ", i))
			time.Sleep(200 * time.Millisecond)
		}
		c.Must(c.CaughtUp("billing"))
		r.Calm()
		time.Sleep(time.Second) // a program that commits first may still be writing its last bill
		bills := franz.Values(franz.ReadAll(r, c, "bills"))
		for i := range orders {
			if !slices.Contains(bills, fmt.Sprint("order ", i)) {
				r.Errorf("order %d has no bill", i)
			}
		}
	}
}

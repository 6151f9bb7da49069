package orders

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

func TestOrdersOutliveTheirLeader(t *testing.T) {
	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	shop := franz.Client(t, c, kgo.DefaultProduceTopic("orders"))

	old := c.Leader("orders", 0)
	old.Kill()
	if err := shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.Must(brokersim.NewLeader("orders", 0, old.ID()))
	old.Start()
	c.Must(brokersim.FullISR())
}

func TestOrdersOutliveAPowerLoss(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.KafkaTimings(), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		shop := franz.Client(t, c, kgo.DefaultProduceTopic("orders"))

		began := time.Now()
		c.Leader("orders", 0).PowerOff()
		if err := shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took < 7*time.Second { // a session of 9 s, less the age of the last heartbeat
			t.Fatalf("acknowledged after %v: who took over so soon?", took)
		}
		time.Sleep(time.Hour)
	})
}

func TestNobodyMakesTheTopic(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		shop, began := franz.Client(t, brokertest.Start(t), kgo.DefaultProduceTopic("orders")), time.Now()
		err := shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr()
		if took := time.Since(began); !errors.Is(err, kerr.UnknownTopicOrPartition) || took < 10*time.Second || took > 20*time.Second {
			t.Fatalf("after %v: %v", took, err)
		}
	})
}

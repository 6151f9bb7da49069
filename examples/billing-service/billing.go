// Command billing-service charges each order of a topic through an HTTP service. It is written as services usually are, and
// knows nothing of brokersim. Its test runs this main function under the fault search:
//
//	go run ./cmd/brokersim test ./examples/billing-service -run TestBilling -bug
package main

import (
	"bytes"
	"context"
	"flag"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	brokers     = flag.String("brokers", "localhost:9092", "the bootstrap server")
	commitFirst = flag.Bool("commit-first", false, "commit the orders before charging them, which is a bug")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	client, err := kgo.NewClient(kgo.SeedBrokers(*brokers), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		if *commitFirst {
			commit(client, orders)
		}
		for _, order := range orders {
			charge(order)
		}
		commit(client, orders)
	}
}

func charge(order *kgo.Record) {
	response, err := http.Post(os.Getenv("PAYMENTS_URL")+"/charge", "text/plain", bytes.NewReader(order.Value))
	if err != nil {
		log.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		log.Fatalf("payments has responded with %s", response.Status)
	}
	log.Printf("charged %s", order.Value)
}

func commit(client *kgo.Client, orders []*kgo.Record) {
	if err := client.CommitRecords(context.Background(), orders...); err != nil {
		log.Fatal(err)
	}
}

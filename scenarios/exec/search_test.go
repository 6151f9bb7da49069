package exec

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/clustertest"
)

// billing is written as services are: it has no dialer and no context, exits after an error, and calls another service.
func billing() {
	client, err := kgo.NewClient(kgo.SeedBrokers("localhost:9092"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(6*time.Second))
	if err != nil {
		log.Fatal(err)
	}
	commit := func() {
		if err := client.CommitUncommittedOffsets(context.Background()); err != nil {
			log.Fatal(err)
		}
	}
	for {
		orders := client.PollFetches(context.Background()).Records()
		if os.Getenv("COMMIT_FIRST") != "" {
			commit()
		}
		for _, order := range orders {
			response, err := http.Post("http://payments:8080/charge", "text/plain", strings.NewReader(string(order.Value)))
			if err != nil {
				log.Fatal(err)
			}
			response.Body.Close()
			log.Printf("charged %s", order.Value)
		}
		commit()
	}
}

func billingStory(opts ...brokertest.ExecOption) func(*brokertest.Run) {
	return func(r *brokertest.Run) {
		c := start(r)
		var charged sync.Map
		r.Exec("payments", func() {
			http.HandleFunc("POST /charge", func(_ http.ResponseWriter, q *http.Request) {
				order, _ := io.ReadAll(q.Body)
				charged.Store(string(order), true)
			})
			log.Fatal(http.ListenAndServe(":8080", nil))
		})
		r.Exec("billing-1", billing, opts...)
		r.Exec("billing-2", billing, opts...)
		shop := franz.Client(r, c, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
		for i := range 10 {
			franz.Write(r, shop, "orders", fmt.Sprint("order ", i))
			time.Sleep(400 * time.Millisecond)
		}
		c.Must(c.CaughtUp("billing"))
		r.Calm()
		for i := range 10 {
			if _, ok := charged.Load(fmt.Sprint("order ", i)); !ok {
				r.Errorf("order %d was not charged", i)
			}
		}
	}
}

func TestSearch_PassesACorrectService(t *testing.T) {
	clustertest.NeedOverlay(t)
	brokertest.Explore(t, billingStory(), brokertest.Runs(40), brokertest.Parallel())
}

func TestSearch_FindsACommitBeforeTheCall(t *testing.T) {
	clustertest.NeedOverlay(t)
	output := clustertest.FailureOf(t, func() { brokertest.Explore(t, billingStory(brokertest.Env("COMMIT_FIRST=1"))) })
	require.Regexp(t, `order \d was not charged`, output)
	require.Regexp(t, `reduced them to 1\.(?s:.*)when billing-\d calls payments #\d+: crash billing-\d for 100ms`, output)
	require.Regexp(t, `billing-\d has printed:\n.* charged order \d`, output)
	require.Contains(t, output, "page.html in a browser")
	require.Contains(t, output, "It failed again at attempt 1; the replay was exact")
}

func TestSearches_OfOneTestEachRunTheirOwnStory(t *testing.T) {
	clustertest.NeedOverlay(t)
	output := clustertest.FailureOf(t, func() {
		replay(t, "", func(r *brokertest.Run) { <-r.Exec("first", func() {}) })
		replay(t, "", func(r *brokertest.Run) { <-r.Exec("second", func() { r.Error("the second story has run") }) })
	})
	require.Contains(t, output, "10 runs passed")
	require.Contains(t, output, "the second story has run")
}

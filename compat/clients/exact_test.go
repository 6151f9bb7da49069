package clients

import (
	"fmt"
	"sync"
	"testing"
	"time"

	metrics "github.com/rcrowley/go-metrics"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/search/exact"
)

// sarama and kafka-go hold a mutex while they wait for a response. Under "brokersim test" that does not stop virtual time.
func TestExactReplay_GroupSurvivesFailover(t *testing.T) {
	if !exact.Enabled() {
		t.Skip(`it needs the overlay: run it with "brokersim test"`)
	}
	metrics.UseNilMetrics = true // otherwise sarama starts a global ticker
	t.Cleanup(func() { metrics.UseNilMetrics = false })
	for name, use := range map[string]clientStarter{"sarama": useSarama, "kafka-go": useKafkaGo(group)} {
		t.Run(name, func(t *testing.T) { brokertest.Virtual(t, use.groupFailover) })
	}
}

// groupFailover lets a group of two read over slow links, while first a leader and then the group coordinator is killed.
func (use clientStarter) groupFailover(t *testing.T) {
	const records = 60
	c := brokertest.Start(t, brokersim.Topic(topic, 3, 3, "min.insync.replicas=2"))
	var mu sync.Mutex
	read := map[string]bool{}
	var senders []send
	for _, name := range []string{"ann", "bob"} {
		link := c.Client(name)
		link.Latency(5*time.Millisecond, 5*time.Millisecond)
		senders = append(senders, use(t, link, func(value string) { mu.Lock(); defer mu.Unlock(); read[value] = true }))
	}
	allRead := func(n int) {
		c.Within(2*time.Minute, "every record is read", func() bool { mu.Lock(); defer mu.Unlock(); return len(read) == n })
	}
	var killed *brokersim.Broker
	for i := range records {
		switch i {
		case 10:
			allRead(i)
			killed = c.Leader(topic, 0)
			killed.Kill()
		case 30:
			killed = c.GroupCoordinator(group)
			killed.Kill()
		case 20, 50:
			require.NoError(t, killed.Start())
			c.Must(brokersim.FullISR())
		}
		require.NoError(t, senders[i%2](fmt.Sprint(i)))
		time.Sleep(200 * time.Millisecond)
	}
	allRead(records)
}

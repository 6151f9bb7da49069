package bench

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// With real disks, a batch stays in one pooled buffer from the leader's append until the last follower has written
// it. If any holder failed to release the buffer, every record would allocate its own size in new memory.
func TestReplicationReusesItsMemory(t *testing.T) {
	c := startOn(t, "disk", brokersim.Topic(topic, 1, 3))
	client := newClient(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	value, records := make([]byte, 16<<10), 2_000
	send(t, client, value, records) // fills the pools
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	send(t, client, value, records)
	runtime.ReadMemStats(&after)
	requireReplicated(t, c, 3, int64(2*records))
	spent := int(after.TotalAlloc-before.TotalAlloc) / records
	if !raceEnabled { // with the race detector, sync.Pool randomly drops items
		require.Less(t, spent, len(value)/2, "bytes of new memory for a record")
	}
}

package peers

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/bench/internal/workload"
)

// asked is the load that the flags ask for.
var asked = workload.Flags(flag.CommandLine)

// shape is the part of a name that says what the flags have changed, other than the size.
func shape() string { return asked.Name("partitions", "clients", "linger") }

// BenchmarkProduce measures how many records per second each system takes from one asynchronous
// client. An operation is a load of 256 MiB, half of that on disk, or of a million records if they
// are small. They are produced as fast as kgo's buffer lets them in, until the last one is
// acknowledged by all in-sync replicas. cpu-ns/record includes the client's work, since both are
// one process. It heeds -size, -partitions, -clients and -linger.
func BenchmarkProduce(b *testing.B) {
	tcp := []contender{nothing(), ours(1, "memory"), inMemory(), ours(3, "memory")}
	for _, size := range asked.Sizes(100, 1<<10, 16<<10, 128<<10) {
		ask := func(heap heap, where string, who ...contender) {
			load := 256 << 20
			if strings.HasPrefix(where, "disk") {
				load /= 2
			}
			b.Run(fmt.Sprintf("record=%s/on=%s/heap=%s", workload.Sized(size), where, heap)+shape(), func(b *testing.B) {
				heap.against(b, who, asked.Partitions, func(b *testing.B, c cluster) { produce(b, c, where, size, load) })
			})
		}
		ask(used, "memory/net=tcp", append(tcp, nothingThriceChecked())...)
		if size == asked.Size {
			ask(fresh, "memory/net=tcp", tcp...)
			ask(used, "memory/net=memory", nothingInMemory(), ours(3, "memory", brokersim.InMemoryClients()), virtual())
			ask(fresh, "memory/net=memory", ours(3, "memory", brokersim.InMemoryClients()), virtual())
			ask(used, "disk/net=tcp", nothingWritten(), ours(3, "disk"), onDisk())
		}
	}
}

// BenchmarkProduceReplicated asks the same of the systems that replicate to three nodes, with
// loads of 64 MiB, or a quarter of a million records, since that takes them long enough.
func BenchmarkProduceReplicated(b *testing.B) {
	for _, size := range asked.Sizes(100, 1<<10, 16<<10) {
		for _, where := range []string{"memory", "disk"} {
			b.Run(fmt.Sprintf("record=%s/on=%s", workload.Sized(size), where)+shape(), func(b *testing.B) {
				used.against(b, replicated(where), asked.Partitions, func(b *testing.B, c cluster) { produce(b, c, where, size, 64<<20) })
			})
		}
	}
}

// replicated returns the systems that keep three copies, on disk or in memory.
func replicated(where string) []contender {
	if where == "memory" {
		return []contender{ours(3, where), nats(where)}
	}
	return []contender{nothingWritten(), ours(3, where), nats(where), kafka()}
}

func produce(b *testing.B, c cluster, where string, size, load int) {
	if strings.HasPrefix(where, "disk") {
		touchPageCache(b, load)
	}
	producers := make([]producer, asked.Clients)
	for i := range producers {
		producers[i] = c.producer(b)
		defer producers[i].close()
	}
	records := min(load/size, load>>8)
	value := payload(size)
	share := func(client, records int) error { return producers[client].send(value, records) }
	require.NoError(b, asked.Share(records/8, share)) // for connections, producer ids and first segments
	sent := int64(records / 8)
	b.SetBytes(int64(records) * int64(size))
	before := cpuTime(b)
	for b.Loop() {
		require.NoError(b, asked.Share(records, share))
		sent += int64(records)
	}
	b.ReportMetric(float64(records)*float64(b.N)/b.Elapsed().Seconds(), "records/s")
	b.ReportMetric(float64(cpuTime(b)-before)/float64(records)/float64(b.N), "cpu-ns/record")
	c.requireRecords(b, sent)
}

// complete returns why a load failed, or nil if all of its records were acknowledged.
func complete(acked, records int, failed error) error {
	if failed == nil && acked != records {
		return fmt.Errorf("%d of %d records were acknowledged", acked, records)
	}
	return failed
}

// payload returns bytes that nothing can compress.
func payload(size int) []byte {
	value := make([]byte, size)
	random := rand.NewChaCha8([32]byte{1})
	random.Read(value)
	return value
}

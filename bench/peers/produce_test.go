package peers

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/bench/internal/workload"
)

// workloadFlags holds the values of -size, -partitions, -clients and -linger.
var workloadFlags = workload.Flags(flag.CommandLine)

// flagSuffix returns the part of a benchmark name that shows the flags that were set, other than -size.
func flagSuffix() string { return workloadFlags.Name("partitions", "clients", "linger") }

// BenchmarkProduce measures how many records per second each system accepts from one asynchronous client. One
// operation sends 256 MiB to a system that stores its logs in memory, and 128 MiB to one that stores them on disk.
// If the records are small, it stops after a million records. It sends as fast as kgo's buffer allows, and waits
// until all in-sync replicas have acknowledged the last record. cpu-ns/record includes the client, which runs in the
// same process. The benchmark supports -size, -partitions, -clients and -linger.
func BenchmarkProduce(b *testing.B) {
	tcp := []system{nothing(), brokersimSystem(1, "memory"), kfakeInMemory(), brokersimSystem(3, "memory")}
	for _, size := range workloadFlags.Sizes(100, 1<<10, 16<<10, 128<<10) {
		measure := func(heap heap, where string, systems ...system) {
			load := 256 << 20
			if strings.HasPrefix(where, "disk") {
				load /= 2
			}
			b.Run(fmt.Sprintf("record=%s/on=%s/heap=%s", workload.FormatSize(size), where, heap)+flagSuffix(), func(b *testing.B) {
				heap.runEach(b, systems, workloadFlags.Partitions, func(b *testing.B, c cluster) { produce(b, c, where, size, load) })
			})
		}
		measure(usedHeap, "memory/net=tcp", append(tcp, nothingWithChecksums())...)
		if size == workloadFlags.Size {
			measure(newHeap, "memory/net=tcp", tcp...)
			measure(usedHeap, "memory/net=memory", nothingInMemory(), brokersimSystem(3, "memory", brokersim.InMemoryClients()), kfakeVirtualNetwork())
			measure(newHeap, "memory/net=memory", brokersimSystem(3, "memory", brokersim.InMemoryClients()), kfakeVirtualNetwork())
			measure(usedHeap, "disk/net=tcp", nothingOnDisk(), brokersimSystem(3, "disk"), kfakeOnDisk())
		}
	}
}

// BenchmarkProduceReplicated is BenchmarkProduce for the systems that replicate to three nodes. Some of them are slow,
// so an operation is only 64 MiB, or a quarter of a million records.
func BenchmarkProduceReplicated(b *testing.B) {
	for _, size := range workloadFlags.Sizes(100, 1<<10, 16<<10) {
		for _, where := range []string{"memory", "disk"} {
			b.Run(fmt.Sprintf("record=%s/on=%s", workload.FormatSize(size), where)+flagSuffix(), func(b *testing.B) {
				usedHeap.runEach(b, replicated(where), workloadFlags.Partitions, func(b *testing.B, c cluster) { produce(b, c, where, size, 64<<20) })
			})
		}
	}
}

// replicated returns the systems that keep three copies, on disk or in memory.
func replicated(where string) []system {
	if where == "memory" {
		return []system{brokersimSystem(3, where), nats(where)}
	}
	return []system{nothingOnDisk(), brokersimSystem(3, where), nats(where), kafka()}
}

func produce(b *testing.B, c cluster, where string, size, load int) {
	if strings.HasPrefix(where, "disk") {
		touchPageCache(b, load)
	}
	producers := make([]producer, workloadFlags.Clients)
	for i := range producers {
		producers[i] = c.producer(b)
		defer producers[i].close()
	}
	records := min(load/size, load>>8)
	value := payload(size)
	share := func(client, records int) error { return producers[client].send(value, records) }
	require.NoError(b, workloadFlags.Distribute(records/8, share)) // for connections, producer ids and first segments
	sent := int64(records / 8)
	b.SetBytes(int64(records) * int64(size))
	before := cpuTime(b)
	for b.Loop() {
		require.NoError(b, workloadFlags.Distribute(records, share))
		sent += int64(records)
	}
	reportRate(b, records, cpuTime(b)-before)
	c.requireRecords(b, sent)
}

// reportRate reports the rate of a benchmark whose operation is this many records. cpu is the CPU time of all operations.
func reportRate(b *testing.B, records int, cpu time.Duration) {
	all := float64(records) * float64(b.N)
	b.ReportMetric(all/b.Elapsed().Seconds(), "records/s")
	b.ReportMetric(float64(cpu)/all, "cpu-ns/record")
}

// loadError returns why a load failed, or nil if all of its records were acknowledged.
func loadError(acked, records int, failed error) error {
	if failed == nil && acked != records {
		return fmt.Errorf("%d of %d records were acknowledged", acked, records)
	}
	return failed
}

// payload returns incompressible bytes.
func payload(size int) []byte {
	value := make([]byte, size)
	random := rand.NewChaCha8([32]byte{1})
	random.Read(value)
	return value
}

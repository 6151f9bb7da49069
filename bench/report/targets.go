package main

import "slices"

// A target is a ratio, or a single figure if over is empty, and the bound that it should keep, if it has one.
type target struct {
	group      string
	what       string
	of         figure
	over       figure
	bound      float64 // noBound if the row is only a comparison
	upperBound bool    // bound is a maximum, not a minimum

	// best and bestOver are the numerator and denominator of the best ratio that any server could reach. They are
	// measured with a no-op baseline in place of brokersim, and are unset if the target has no such baseline.
	best, bestOver figure
}

// noBound marks a comparison without a target. A row has no target if even its limit would miss it.
const noBound = -1

// withLimit adds a baseline to the target: the benchmark best, divided by the target's own denominator.
func (t target) withLimit(best string) target { return t.withLimitRatio(best, t.over.name) }

func (t target) withLimitRatio(best, over string) target {
	t.best, t.bestOver = figure{best, t.of.unit}, figure{over, t.over.unit}
	return t
}

func (t target) met(s spread) bool {
	if t.upperBound {
		return s.median() <= t.bound
	}
	return s.median() >= t.bound
}

const (
	logs       = "One log compared with the machine's limit"
	clients    = "One client over TCP, compared with kfake"
	others     = "Compared with replicating systems"
	crashes    = "After a crash"
	growth     = "Ten thousand partitions, replication factor 3, in memory"
	reading    = "Reading"
	commits    = "Transactions of 100 records, RF 3"
	packed     = "JSON records of 600 bytes in compressed batches, RF 3"
	consumers  = "Consuming records of 1 KiB from ten partitions, RF 3"
	tools      = "Kafka's own tools, on disk, compared with Apache Kafka"
	groups     = "Consumer groups of Kafka 4, and share groups"
	costs      = "The fault search, and topics on disk"
	edits      = "After an edit of a user's test"
	edit       = "Edit/system="
	idle       = "An idle cluster of three brokers and three coordinator nodes"
	watches    = "From a leader's death until a ZooKeeper watch fires"
	idleHour   = "IdleHour/of="
	watch      = "ZooKeeperWatch/partitions="
	produce    = "Produce/record=1KiB/on=memory/net=tcp/heap="
	small      = "Produce/record=100B/on=memory/net=tcp/heap=used/system="
	inMemory   = "Produce/record=1KiB/on=memory/net=memory/heap="
	onDisk     = "Produce/record=1KiB/on=disk/net=tcp/heap=used/system="
	acks       = "Ack/on=memory/net=tcp/system="
	acksDisk   = "Ack/on=disk/net=tcp/system="
	replicated = "ProduceReplicated/record=1KiB/on="
	failover   = "Failover/client=tuned/system="
	txnSmall   = "Transactions/record=100B/on="
	txnLarge   = "Transactions/record=1KiB/on="
	txnMany    = "ConcurrentTransactions/on="
	toolsOn    = "KafkaTools/on=disk/system="
	shareGroup = "ShareGroup/group="
	many       = "ManyPartitions/partitions="
)

// targets are what the figures are compared with.
var targets = slices.Concat([]target{
	ratio(logs, "append, disk, 16 KiB batches, 1 appender, compared with write(2) of 256 KiB", "MB/s", "Append/on=disk/batch=16KiB/appenders=1/as=log", "Append/on=disk/batch=16KiB/appenders=1/as=limit", noBound).withLimit("Append/on=disk/batch=16KiB/appenders=1/as=call"),
	ratio(logs, "the same, 32 appenders", "MB/s", "Append/on=disk/batch=16KiB/appenders=32/as=log", "Append/on=disk/batch=16KiB/appenders=32/as=limit", noBound).withLimit("Append/on=disk/batch=16KiB/appenders=32/as=pair"),
	ratio(logs, "append, disk, 1 KiB batches, 16 appenders, compared with the same", "MB/s", "Append/on=disk/batch=1KiB/appenders=16/as=log", "Append/on=disk/batch=1KiB/appenders=16/as=limit", 0.5).withLimit("Append/on=disk/batch=1KiB/appenders=16/as=call"),
	ratio(logs, "append, memory, 16 KiB batches, compared with CRC-32C and one copy", "MB/s", "Append/on=memory/batch=16KiB/appenders=1/as=log", "Append/on=memory/batch=16KiB/appenders=1/as=limit", 0.5),
	upperBoundTarget(logs, "allocations for an append on disk", "allocs/op", "Append/on=disk/batch=16KiB/appenders=1/as=log", 0),

	ratio(clients, "1 KiB records, memory, RF 1, used heap", "records/s", produce+"used/system=brokersim-rf1", produce+"used/system=kfake", 1.8).withLimit(produce + "used/system=nothing"),
	ratio(clients, "the same, new heap", "records/s", produce+"new/system=brokersim-rf1", produce+"new/system=kfake", 1.8).withLimit(produce + "new/system=nothing"),
	ratio(clients, "1 KiB records, memory, RF 3, used heap", "records/s", produce+"used/system=brokersim-rf3", produce+"used/system=kfake", 1.3).withLimit(produce + "used/system=nothing-checked"),
	ratio(clients, "the same, new heap", "records/s", produce+"new/system=brokersim-rf3", produce+"new/system=kfake", 1.3).withLimit(produce + "new/system=nothing"),
	ratio(clients, "100-byte records, memory, RF 1", "records/s", small+"brokersim-rf1", small+"kfake", noBound).withLimit(small + "nothing"),
	ratio(clients, "100-byte records, memory, RF 3", "records/s", small+"brokersim-rf3", small+"kfake", noBound).withLimit(small + "nothing"),
	ratio(clients, "1 KiB records, disk, RF 3, compared with kfake with DataDir", "records/s", onDisk+"brokersim-rf3", onDisk+"kfake", 0.8).withLimit(onDisk + "nothing-rf3"),
	ratio(clients, "1 KiB records, memory, RF 3, clients in memory on both sides", "records/s", inMemory+"used/system=brokersim-rf3", inMemory+"used/system=kfake", 1.7).withLimit(inMemory + "used/system=nothing"),
	ratio(clients, "the same, new heap", "records/s", inMemory+"new/system=brokersim-rf3", inMemory+"new/system=kfake", 1.7),
	atMost(clients, "one record at a time, RF 1: p50", "p50-us", acks+"brokersim-rf1", acks+"kfake", 0.9).withLimit(acks + "nothing"),
	atMost(clients, "one record at a time, RF 3: p50", "p50-us", acks+"brokersim-rf3", acks+"kfake", 1.4).withLimit(acks + "nothing-fetched"),
	upperBoundTarget(clients, "the same, in turns of a hundred records", "x-kfake", "AckInTurns/system=brokersim-rf3", 1.4),
	upperBoundTarget(clients, "one record at a time, RF 3: p99, in µs", "p99-us", acks+"brokersim-rf3", 1000),

	ratio(others, "1 KiB records, memory, compared with NATS JetStream", "records/s", replicated+"memory/system=brokersim-rf3", replicated+"memory/system=nats-r3", 8),
	ratio(others, "1 KiB records, disk, compared with NATS JetStream", "records/s", replicated+"disk/system=brokersim-rf3", replicated+"disk/system=nats-r3", 8).withLimit(replicated + "disk/system=nothing-rf3"),
	ratio(others, "1 KiB records, disk, compared with Apache Kafka", "records/s", replicated+"disk/system=brokersim-rf3", replicated+"disk/system=kafka-rf3", 3),
	atMost(others, "one record at a time, memory: p50 compared with NATS JetStream", "p50-us", acks+"brokersim-rf3", acks+"nats-r3", 0.5).withLimit(acks + "nothing-fetched"),
	atMost(others, "one record at a time, disk: p50 compared with NATS JetStream", "p50-us", acksDisk+"brokersim-rf3", acksDisk+"nats-r3", 0.5).withLimit(acksDisk + "nothing-rf3"),
	atMost(others, "one record at a time, disk: p99 compared with Apache Kafka", "p99-us", acksDisk+"brokersim-rf3", acksDisk+"kafka-rf3", 1./3),

	ratio(commits, "per second, one producer, 100-byte records, memory, compared with kfake", "txns/s", txnSmall+"memory/system=brokersim-rf3", txnSmall+"memory/system=kfake", 0.5),
	ratio(commits, "the same, 1 KiB records", "txns/s", txnLarge+"memory/system=brokersim-rf3", txnLarge+"memory/system=kfake", 0.5),
	ratio(commits, "per second, one producer, 100-byte records, disk, compared with Apache Kafka", "txns/s", txnSmall+"disk/system=brokersim-rf3", txnSmall+"disk/system=kafka-rf3", 3),
	ratio(commits, "the same, 1 KiB records", "txns/s", txnLarge+"disk/system=brokersim-rf3", txnLarge+"disk/system=kafka-rf3", 3),
	ratio(commits, "per second, 16 producers, 100-byte records, memory, compared with kfake", "txns/s", txnMany+"memory/system="+rf3, txnMany+"memory/system=kfake", noBound),
	ratio(commits, "the same on disk, compared with Apache Kafka", "txns/s", txnMany+"disk/system="+rf3, txnMany+"disk/system=kafka-rf3", noBound),

	ratio(tools, "kafka-producer-perf-test", "produced/s", toolsOn+rf3, toolsOn+"kafka-rf3", noBound),
	ratio(tools, "kafka-consumer-perf-test", "consumed/s", toolsOn+rf3, toolsOn+"kafka-rf3", noBound),

	upperBoundTarget(groups, "heartbeat intervals until a group of 1,000 is stable after a join", "intervals/join", "ConsumerGroupJoin/system=brokersim-rf1", 5),
	ratio(groups, "a share group's rate, compared with a classic group's", "records/s", shareGroup+"share/system="+rf3, shareGroup+"classic/system="+rf3, 0.5),
	ratio(groups, "the same in kfake", "records/s", shareGroup+"share/system=kfake", shareGroup+"classic/system=kfake", noBound),
	ratio(groups, "a share group's rate with 2,000 records in a fetch, compared with a classic group's", "records/s", shareGroup+"share-2000/system="+rf3, shareGroup+"classic/system="+rf3, noBound),
	ratio(groups, "the same in kfake", "records/s", shareGroup+"share-2000/system=kfake", shareGroup+"classic/system=kfake", noBound),

	atMost(edits, "CPU time to compile, link and run the README's test, compared with the same on kfake", "cpu-ms/edit", edit+"brokersim", edit+"kfake", 2.5),

	upperBoundTarget(costs, "CPU time of a run of the fault search, in ns", "ns/op", "Explore", 150e6),
	atMost(costs, "CPU time of a run with Exec, compared with the same with Go", "ns/op", "Run/with=Exec", "Run/with=Go", 2),
	upperBoundTarget(costs, "1,000 partitions with three replicas are created on disk, in ms", "create-ms", "CreateOnDisk", 1500),

	ratio(crashes, "crash to ack, NATS JetStream compared with brokersim", "ms/failover", failover+"nats-r3", failover+"brokersim-rf3", 10),
	ratio(crashes, "crash to ack, Apache Kafka compared with brokersim", "ms/failover", failover+"kafka-rf3", failover+"brokersim-rf3", 10),
	ratio(crashes, "NATS JetStream compared with brokersim, if only the session timeout detects the crash", "ms/failover", failover+"nats-r3", failover+"brokersim-rf3-unseen", 3),
	ratio(crashes, "Apache Kafka compared with brokersim, if only the session timeout detects the crash", "ms/failover", failover+"kafka-rf3", failover+"brokersim-rf3-unseen", 3),
	upperBoundTarget(crashes, "start of three brokers and three coordinator nodes to the first ack, in ms", "ms/start", "Start", 40),

	upperBoundTarget(growth, "created, in ms", "create-ms", many+"10000", 5000),
	upperBoundTarget(growth, "heap, in MiB", "heap-MiB", many+"10000", 1024),
	upperBoundTarget(growth, "idle, in % of one core", "idle-%", many+"10000", 3),
	ratio(growth, "producing evenly to all, compared with ten partitions", "records/s", many+"10000", many+"10", 0.15).withLimitRatio("Partitions/partitions=10000/system=nothing", "Partitions/partitions=10/system=nothing"),
	upperBoundTarget(growth, "every partition has a leader again after a broker was fenced, in ms", "leaders-ms", many+"10000", 500),

	ratio(reading, "old data on disk, cold, read from the log, compared with read(2) of 1 MiB", "MB/s", "Fetch/cache=cold/as=log", "Fetch/cache=cold/as=limit", 0.7),
	ratio(reading, "the same through Fetch over TCP", "MB/s", "Fetch/cache=cold/as=fetch", "Fetch/cache=cold/as=limit", noBound).withLimit("Fetch/cache=cold/as=plain"),
	atMost(reading, "from produce to poll, RF 3, memory: p50 compared with kfake", "p50-us", "EndToEnd/on=memory/net=tcp/system=brokersim-rf3", "EndToEnd/on=memory/net=tcp/system=kfake", 1.5),

	atMost(idle, "a virtual hour compared with one of plain timers, on one core", "ns/op", idleHour+"cluster", idleHour+"timers", 3),
	upperBoundTarget(idle, "in real time, in % of one core", "%core", "IdleCluster", 0.72),

	upperBoundTarget(watches, "3 partitions, in ms", "p50-ms", watch+"3", 50),
	upperBoundTarget(watches, "10,000 partitions, in ms", "p50-ms", watch+"10000", 50),
}, compressedTargets(), consumeTargets())

var codecs = []string{"snappy", "lz4", "zstd"}

func compressedOn(codec, storage string) string {
	return "ProduceCompressed/codec=" + codec + "/on=" + storage + "/system="
}

func compressedTargets() (all []target) {
	for _, codec := range codecs {
		memory, disk := compressedOn(codec, "memory"), compressedOn(codec, "disk")
		all = append(all,
			ratio(packed, codec+", memory, compared with kfake", "records/s", memory+rf3, memory+"kfake", 0.9),
			ratio(packed, codec+", disk, compared with Apache Kafka", "records/s", disk+rf3, disk+"kafka-rf3", 0.9))
	}
	for _, codec := range append([]string{"gzip"}, codecs...) {
		all = append(all, upperBoundTarget(packed, codec+": validation compared with decompression alone", "x-decompression", "ValidateCompressed/codec="+codec, 1.5))
	}
	return all
}

// A consumeRatio compares brokersim with another system in one case of BenchmarkConsume.
type consumeRatio struct{ from, consumers, storage, system string }

func consumeRatios() (all []consumeRatio) {
	for _, from := range []string{"old", "tail"} {
		for _, n := range []string{"1", "10"} {
			all = append(all,
				consumeRatio{from, n, "memory", "kfake"}, consumeRatio{from, n, "memory", "nats-r3"},
				consumeRatio{from, n, "disk", "kfake"}, consumeRatio{from, n, "disk", "nats-r3"}, consumeRatio{from, n, "disk", "kafka-rf3"})
		}
	}
	return all
}

// benchmark returns the name of the case, up to the system's name.
func (c consumeRatio) benchmark() string {
	return "Consume/from=" + c.from + "/consumers=" + c.consumers + "/on=" + c.storage + "/system="
}

func consumeTargets() (all []target) {
	for _, c := range consumeRatios() {
		bound := float64(noBound)
		if c.system == "kfake" {
			bound = 1
		}
		what := "from=" + c.from + ", consumers=" + c.consumers + ", " + c.storage + ", compared with " + c.system
		all = append(all, ratio(consumers, what, "records/s", c.benchmark()+rf3, c.benchmark()+c.system, bound))
	}
	return all
}

func ratio(group, what, unit, of, over string, bound float64) target {
	return target{group: group, what: what, of: figure{of, unit}, over: figure{over, unit}, bound: bound}
}

func atMost(group, what, unit, of, over string, bound float64) target {
	return target{group: group, what: what, of: figure{of, unit}, over: figure{over, unit}, bound: bound, upperBound: true}
}

// upperBoundTarget returns a target for a single figure, with an upper bound.
func upperBoundTarget(group, what, unit, of string, bound float64) target {
	return target{group: group, what: what, of: figure{of, unit}, bound: bound, upperBound: true}
}

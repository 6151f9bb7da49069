// Package brokersim runs a Kafka-compatible cluster inside one Go process. The cluster uses real Raft, real
// replicated logs and the Kafka protocol, while you control its network, disks and time.
//
//	c, err := brokersim.New(ctx, brokersim.Topic("orders", 3, 2))
//	...
//	defer c.Close()
//	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
//	...
//	old := c.Leader("orders", 0)
//	old.Kill()
//	err = c.Wait(ctx, brokersim.NewLeader("orders", 0, old.ID()))
//
// Any Kafka client works with it: the cluster speaks Kafka's protocol, on loopback
// TCP or in memory, and has no client of its own. In tests, package brokertest
// starts a cluster, checks it and closes it again, also in virtual time.
//
// # Using a cluster
//
//   - Start it with [New] and its options. Settings have Kafka's own names ("min.insync.replicas=2"), and none is
//     required.
//   - Inject faults with [Broker.Kill], [Broker.PowerOff], [Broker.Pause], [Broker.Isolate], [Disk], [Network],
//     [Link] and [Broker.FailNext]. A fault that stays in force is a [Fault] with a Heal method; [Cluster.Heal]
//     heals all of them.
//   - Wait with [Cluster.Wait] and a [Cond] on partitions ([NewLeader]), nodes ([Registered]), consumer groups
//     ([GroupStable]) or transactions ([TransactionEnded]). Wait for a condition instead of sleeping.
//   - Inspect it with [Cluster.Snapshot], which shows the cluster metadata, the state of each replica, the
//     transactions, and each group's members, assignments and committed offsets. [Cluster.Events] yields every
//     event with its cause. [Cluster.Dump] writes the state as readable text.
//
// # Packages for users
//
//   - [github.com/brokersim/brokersim/brokertest] starts a cluster for a test, and searches for faults that break it.
//   - [github.com/brokersim/brokersim/clients/franz] and [github.com/brokersim/brokersim/clients/gozk] connect franz-go
//     and go-zookeeper to a cluster.
//   - [github.com/brokersim/brokersim/event] has the kinds of events.
//   - [github.com/brokersim/brokersim/history] checks what clients observed.
//   - [github.com/brokersim/brokersim/page] and [github.com/brokersim/brokersim/page/live] show a cluster in a browser.
//
// The other packages are the engine, its tests and the examples. Tests need not import them.
//
// # What survives a crash
//
// By default all disks are in memory, and the cluster ends with its process. [DataDir] keeps everything in a
// directory, in Kafka's layout, and New resumes the cluster that it finds there. Both kinds of disk give the same
// guarantees:
//
//   - acks=all: records survive every crash of processes, of one or of all (Kill, or a
//     SIGKILL of your own process), and a loss of power at fewer than min.insync.replicas
//     brokers at a time. If all replicas lose power at once, unsynced records are lost.
//   - acks=all and flush.messages=1: records survive a loss of power everywhere, too.
//   - acks=1: a crash of the leader can lose the record.
//
// # Nodes
//
// By default a cluster has three brokers and a coordinator (Kafka's controller), which is a Raft quorum of three
// nodes. "Coordinator" alone always means this quorum, never a group coordinator or a transaction coordinator.
//
// Nodes communicate only over the simulated network, so a cut stops all traffic between them. They use Raft's
// messages and Kafka's requests, extended with private tagged fields. Some messages between nodes are passed as Go
// values without being encoded. A killed node immediately loses access to its disk and to the network.
//
// # Limits and further reading
//
// This package is not a way to run Kafka in production: a cluster is one process on one machine. docs/comparison.md
// lists what else is missing and how clients notice it.
//
// README.md shows a failover, docs/durability.md says which failures an acknowledged record survives, and
// ARCHITECTURE.md has a map of the packages and the reasons for the design.
package brokersim

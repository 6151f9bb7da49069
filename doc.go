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
// Any Kafka client works with it, on loopback TCP or in memory. In a test, start the cluster with package brokertest,
// which also checks and closes it. The cluster is one process on one machine, and is not for production.
//
// # The names that a test needs
//
//   - [New] starts a [Cluster], and [Cluster.Addrs] returns its bootstrap servers.
//   - [Topic] is the option that creates a topic, and [BrokerConfig] sets broker configs. Configs have Kafka's names.
//   - [Cluster.Leader] returns the [Broker] that leads a partition.
//   - [Broker.Kill] ends its process, and [Broker.Start] starts it again with the same disk.
//   - [Cluster.Wait] waits for a [Cond], such as [NewLeader], so that a test needs no sleep.
//   - [Cluster.Snapshot] returns the state of every node, partition, group and transaction.
//
// To have the faults chosen for you, use [github.com/brokersim/brokersim/brokertest.Explore].
//
// # By subject
//
//   - Faults: [Broker.PowerOff], [Broker.Pause], [Broker.Isolate], [Broker.FailNext], [Disk], [Network], and [Link] for one
//     client. A lasting fault is a [Fault] with a Heal method, and [Cluster.Heal] heals all of them.
//   - Consumer groups, also those of KIP-848: [GroupStable], [CommittedOffset] and [Cluster.GroupCoordinator].
//   - Share groups: [ShareStartOffset] and [ShareDrained].
//   - Transactions: [TransactionEnded], [LastStable] and [Cluster.TransactionCoordinator].
//   - Security: [SASL], [User], [TLS] and [ACLs].
//   - Administration: [Cluster.Reassign], [Cluster.AddBroker] and [Broker.Decommission].
//   - Kafka's long timeouts and strict responses: [KafkaTimings] and [Strict].
//   - Data that outlives the process: [DataDir].
//   - Other protocols: [ZooKeeper] and [RocketMQ].
//   - What has happened, and why: [Cluster.Events] and [Cluster.Dump].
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
// The other packages are the engine, its tests and the examples. Tests need not import them. A program that works with
// one release compiles and works with every later one.
//
// # Nodes
//
// By default a cluster has three brokers and a coordinator (Kafka's controller), which is a Raft quorum of three
// nodes. "Coordinator" alone always means this quorum, never a group coordinator or a transaction coordinator.
//
// Nodes communicate only over the simulated network, so a cut stops all traffic between them. Their disks are in memory
// unless you use [DataDir]. A kill keeps what a node has written, and a power loss keeps only what it has synced.
//
// # Further reading
//
// docs/README.md is the index of the manual. docs/durability.md says which failures an acknowledged record survives,
// docs/comparison.md lists the differences from Kafka, and ARCHITECTURE.md has the reasons for the design.
package brokersim

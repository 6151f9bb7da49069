// Package brokersim runs a whole Kafka-shaped cluster inside one Go process:
// real Raft, real replicated logs and the real protocol, with the world around
// them (network, disks, time) under your control.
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
//   - Build it with [New] and its options. Settings have Kafka's own names
//     ("min.insync.replicas=2"), and none is required.
//   - Break it with [Broker.Kill], [Broker.PowerOff], [Broker.Pause],
//     [Broker.Isolate], [Disk], [Network] and [Broker.FailNext]. A fault that stays
//     in force is a [Fault] with a Heal method; [Cluster.Heal] heals all of them.
//   - Wait for it with [Cluster.Wait] and a [Cond] on partitions ([NewLeader]), nodes
//     ([Registered]), consumer groups ([GroupStable]) or transactions ([TransactionEnded]).
//     Wait for conditions, never for time.
//   - Look at it with [Cluster.Snapshot], which shows what the coordinator
//     decided, what each replica holds, the transactions, and the members of each group, what they
//     own and how far the group has come. [Cluster.Events] yields everything that
//     happens, with causes. [Cluster.Dump] writes the state as text for people.
//
// # What survives a crash
//
// By default all disks are in memory, and the cluster ends with its process. [DataDir]
// keeps everything in a directory, in Kafka's layout, and New continues the cluster
// that it finds there. Which records survive which failure is the same on both:
//
//   - acks=all: records survive every crash of processes, of one or of all (Kill, or a
//     SIGKILL of your own process), and a loss of power at fewer than min.insync.replicas
//     brokers at a time. If all replicas lose power at once, unsynced records are lost.
//   - acks=all and flush.messages=1: records survive a loss of power everywhere, too.
//   - acks=1: a crash of the leader can lose the record.
//
// # How it is built
//
//	        you
//	─────────┬──────────────────────────────────────────────── this package
//	         │ starts, ends, wires, looks at
//	  ┌──────┴───────┐   ┌───────────┐ ┌───────────┐ ┌───────────┐
//	  │ coordinators │   │ broker 1  │ │ broker 2  │ │ broker 3  │   nodes: each is given
//	  │   1   2   3  │   │           │ │           │ │           │   listeners, a dial function,
//	  └──────┬───────┘   └─────┬─────┘ └─────┬─────┘ └─────┬─────┘   a disk, a gate, a sink
//	─────────┴─────────────────┴─────────────┴─────────────┴─── internal/network: bytes
//
// No node holds a pointer to another. Whatever nodes say to each other goes over the
// network, as Kafka's messages or Raft's, so one cut stops all of it. Each incarnation of
// a node reaches disk, network and events through a gate of its own (internal/gate). Kill
// shuts this gate first, so that nothing left of the killed incarnation can act any more.
//
// # The packages, in reading order
//
//   - metadata: the vocabulary, the errors, the configs, the immutable state of the cluster
//   - partition: one replica's log on disk
//   - replication: how the replicas of one partition agree
//   - coordinator/state: who leads what, decided by one deterministic function
//   - coordinator: Raft around that function, broker sessions, the metadata log
//   - wire: frames, headers, error codes
//   - consumergroup, consumergroup/offsets: the life of one group, and the
//     offsets that it has committed
//   - transaction: the life of one transactional id
//   - broker: the Kafka server that hosts replicas
//   - event: everything that happens, with causes, and how to put it into words
//   - internal/network, internal/vfs, internal/gate: network, disks and the
//     gates to them, made to fail on request
//   - internal/machine: what nodes run on: processes, disks, addresses
//   - this package: cluster.go first
//   - internal/invariant, history: what must hold of the cluster, and of what
//     the clients of a group were told
//   - brokertest: a cluster for a test
//   - scenarios: the tests of whole clusters, by subject
//
// # What it is not
//
// This is not a way to run Kafka: a cluster is one process on one machine. What else is missing, and
// how clients notice it, stands in docs/comparison.md.
//
// README.md shows a failover, docs/durability.md says what an ack survives, and ARCHITECTURE.md
// follows a record, a crash, a restart and a rebalance through the files.
package brokersim

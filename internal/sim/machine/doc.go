// Package machine simulates the machines and processes that the nodes of a cluster run on.
//
//	Environment        network, events and log                 one per cluster
//	  Machine          a host on the network, and a disk       one per node, for the cluster's lifetime
//	    Process        can be started, killed and paused       one per node, for the cluster's lifetime
//	      Incarnation  one run of a node, with its own gate    a new one for each start
//
// The root package decides which nodes exist and what each of them runs: a [Program], which starts a broker or a
// coordinator (Kafka's controller) node. It gives each node a disk, in memory ([MemoryDisk]) or in a directory that
// outlives the cluster ([DataDir]), and gives each broker an [Address] for each client [Listener]. A [Membership] lists
// the nodes as brokers are added and decommissioned.
//
// A process starts only when its previous incarnation has ended completely, including its disk calls in the kernel.
//
// Tests of this module get a node's machine with [Of]. Begin reading with process.go.
package machine

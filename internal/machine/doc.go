// Package machine is what the nodes of a cluster run on.
//
//	World          network, events and log          one for each cluster
//	  Machine      a host on the network, a disk    one for each node, for the cluster's life
//	    Process    starts, is killed, is paused     one for each node, for the cluster's life
//	      Incarnation    a gate, and the rest behind it    one after another
//
// The root package decides which nodes there are, and what each of them runs: a [Program], which
// starts a broker or a coordinator node. It gives each node a disk, in memory ([MemoryDisk]) or in a
// directory that outlives the cluster ([DataDir]), and each broker an [Address] at each [Listener] by
// which clients come in. A [Roster] says which nodes there are, as brokers come and go.
//
// Tests of this module reach a node's machine by [Of]. Begin reading with process.go.
package machine

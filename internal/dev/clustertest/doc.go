// Package clustertest has helpers for the tests of whole clusters, in the root directory and below scenarios/:
// clients, a background producer with checks that none of its records is lost, clusters on each kind of disk, and
// queries of the event log. Only tests import it.
//
// Most functions use the topic "orders", which [Orders] creates.
package clustertest

// Package hosted holds the replicas that one broker hosts. The request handlers, package fetch and package logdir all
// find replicas here, without taking a lock.
//
// A [Table] maps each partition to its [Replica]. A [Lookup] resolves the topic and partition in a request to a
// replica or to Kafka's error, and [LeaderHints] tell a client where the leader is instead.
package hosted

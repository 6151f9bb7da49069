// Package zookeeper runs ZooKeeper's clients and the tools of Kafka 2.8, unmodified, against the coordinator's
// doors, and asks a real ZooKeeper what scenarios/zookeeper asks a door.
//
// It needs Java 17, Maven to fetch the jars once, and Python with kazoo. A test that lacks one says so and is
// skipped.
package zookeeper

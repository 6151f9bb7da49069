// Package zookeeper runs unmodified ZooKeeper clients and the tools of Kafka 2.8 against the ZooKeeper servers of the
// coordinator (Kafka's controller). It also sends the requests of scenarios/zookeeper to a real ZooKeeper.
//
// It needs Java 17, Maven to fetch the jars once, and Python with kazoo. A test that lacks one says so and is
// skipped.
package zookeeper

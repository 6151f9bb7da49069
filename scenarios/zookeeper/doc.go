// Package zookeeper, which tests need not import, tests the ZooKeeper servers of the coordinator nodes (Kafka's
// controllers) in whole clusters, both with go-zookeeper/zk and with raw requests. Start reading at client_test.go.
//
// testdata/answers.txt is a script of requests with the responses of a real ZooKeeper. A [Player] sends them: here to
// brokersim, and in compat/zookeeper to the real ZooKeeper.
package zookeeper

// Package zookeeper tests the coordinator's doors for ZooKeeper's clients in whole clusters: with
// go-zookeeper/zk, and message by message. Start reading at client_test.go.
//
// testdata/answers.txt is a script of requests with the answers of a real ZooKeeper. A [Player] sends them:
// here to a door, and in compat/zookeeper to the real one.
package zookeeper

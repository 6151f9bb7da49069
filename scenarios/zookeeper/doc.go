// Package zookeeper tests the coordinator's doors for ZooKeeper's clients in whole clusters: with
// go-zookeeper/zk, and message by message. Start reading at client_test.go.
package zookeeper

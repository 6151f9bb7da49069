// Package transactions tests transactions in whole clusters, message by message. Most stories are named
// after the KIP or the bug of Apache Kafka that they retell. Start reading at story_test.go.
package transactions

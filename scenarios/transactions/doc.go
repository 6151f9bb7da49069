// Package transactions tests transactions in whole clusters, request by request. Most scenarios are named after the KIP
// or Apache Kafka bug that they reproduce. Start reading at scenario_test.go.
package transactions

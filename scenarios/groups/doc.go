// Package groups tests consumer groups while members, brokers and coordinator nodes (Kafka's controllers) fail. Some
// tests use real clients. The others are scenarios that send each request of a member with a raw client, and that fail
// if a safety check of the protocol (internal/base/guard) is removed.
//
// Start reading at groups_test.go for the first kind, and at scenario_test.go for the second.
package groups

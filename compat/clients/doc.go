// Package clients runs the same scenarios with several Go clients: franz-go, sarama and kafka-go.
//
// In groups_test.go, a group consumes a topic over TCP while members join, leave and crash, and while the group
// coordinator is killed. franz_test.go, sarama_test.go and kafkago_test.go each provide a function that adds a member.
// The test reads the assignments from the brokers, so that all clients are checked in the same way. It crashes a member
// by killing its Link, which closes all its connections and prevents new ones.
//
// In failover_test.go, the same clients write with every codec while a leader is killed, and the test counts what is
// read back. transactions_test.go has their programs for package pricing. settings_test.go tests the settings that
// the documentation shows, in real and in virtual time.
package clients

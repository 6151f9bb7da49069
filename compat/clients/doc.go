// Package clients puts several Go clients, franz-go among them, through the same story: a group
// works through a topic over TCP while its members come, go and die, and while the group's broker
// dies.
//
// story_test.go is the story. Each client takes part with a function that joins a member:
// franz_test.go, sarama_test.go, kafkago_test.go. The brokers are asked which partitions a member
// has, so that all clients are judged in the same way. A member dies by its link: all its
// connections end at once and it gets no others, as when its process is killed.
//
// failover_test.go has the same clients write with every codec while a leader dies, and counts what
// is read back. transactions_test.go has their programs for package pricing. settings_test.go has the
// settings that the documents show, in real and in virtual time.
package clients

// Package rocketmq is a gateway that serves RocketMQ's clients from the cluster's topics. It is RocketMQ's name server
// and its only broker on one address, and an ordinary Kafka client towards the cluster. Queue n is partition n.
//
// Everything that must last is in replicated topics: messages, committed offsets, settings, and the delayed and half
// messages that wait in the topic __rocketmq_pending. The gateway acknowledges a message only after a write with acks=all.
// It moves a waiting message to its queue in a Kafka transaction that also writes the message's tombstone, so the message
// arrives once, whatever fails. Only members, subscriptions, locks, statistics and the counts of check-backs end with the
// gateway. It keeps a small index entry for each waiting message, and a bounded cache of those messages.
//
// These files are pure:
//
//   - names.go maps topic names and physical offsets, and record.go maps messages to Kafka's records.
//   - rules.go decides where a message goes and when: delays, retries, dead letters, tag filters.
//   - request.go reads the fields of a request, and rejections.go has the errors that no retry can fix.
//   - members.go has the members of groups, subscriptions.go compares what they want, locks.go has their locks on
//     queues, and progress.go their rates and resets.
//   - pending.go is the index of the waiting messages, and pending_cache.go decides which of them are in memory.
//
// These files drive them:
//
//   - gateway.go and conn.go accept connections. They dispatch the requests of clients to the api files, and those of
//     tools to the admin files.
//   - scheduler.go follows the log of waiting messages. scheduler_release.go releases them, and sends check-backs.
//   - settings.go stores what tools set for topics and groups.
//   - The store files talk to the brokers.
package rocketmq

// Package rocketmq is a gateway that serves RocketMQ's clients from the cluster's topics. It is RocketMQ's name server
// and its only broker on one address, and an ordinary Kafka client towards the cluster. Queue n is partition n.
//
// Everything that must last is in replicated topics: messages, committed offsets, and the delayed and half messages
// that wait in the topic __rocketmq_pending. The gateway acknowledges a message only after a write with acks=all. It
// moves a waiting message to its queue in a Kafka transaction that also writes the message's tombstone, so the message
// arrives once, whatever fails. Only members, subscriptions, locks and the counts of check-backs end with the gateway.
// It keeps no message in memory beyond a request, and a small index entry for each waiting message.
//
// These files are pure:
//
//   - names.go maps topic names, and record.go maps messages to Kafka's records.
//   - rules.go decides where a message goes and when: delays, retries, dead letters, tag filters.
//   - request.go reads the fields of a request, and rejections.go has the errors that no retry can fix.
//   - members.go has the members of groups, and locks.go their locks on queues.
//   - pending.go is the index of the waiting messages.
//
// These files drive them:
//
//   - gateway.go and conn.go accept connections and dispatch requests to api_send.go, api_pull.go and api_members.go.
//   - scheduler.go releases waiting messages, and asks producers about half messages.
//   - store.go, store_append.go, store_fetch.go and store_offsets.go talk to the brokers.
package rocketmq

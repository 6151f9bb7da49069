// Package fetch handles Fetch (key 1), versions 4 to 18, for consumers and for followers: a follower is a consumer
// that names its broker id and may read past the high watermark.
//
// The response is sent when MinBytes are available, when a partition has an error or diverges, or after MaxWait. If
// neither the request nor its session has a partition, the response is immediate: a Java consumer that closes ends
// its session with such a fetch. One fetch of an idle follower may replace several consecutive ones
// (standing.go: standingFetch).
//
// MaxBytes and each partition's limit are enforced (KIP-74), but the first batch of a response is always complete,
// however large it is. So are all other batches, except that a strict cluster cuts off the last one at the limit, as
// Kafka does for consumers (read.go). The partitions of a session (KIP-227) are read in queue order. A
// partition that returned records moves to the end of the queue, and one whose records did not fit comes first next
// time, so that none starves.
//
// A read_committed consumer receives, and waits for, only records below the last stable offset. These include batches
// of aborted transactions: the response lists those transactions, and the consumer drops their batches.
//
// With replica.selector.class, from version 11 on, followers serve consumers too, and the leader redirects a consumer
// to a replica in its rack (KIP-392). That and the leader's replication throttle are in read.go.
//
// Not implemented: the high watermark that KIP-1166 lets a fetcher send, which is ignored.
//
// Version 7 adds sessions; 9 the fetcher's current leader epoch; 10 zstd, for which earlier versions get
// UNSUPPORTED_COMPRESSION_TYPE (KIP-110); 12 the flexible encoding, the epoch of the last fetched record, and
// diverging epochs in the response; 13 topic ids; 15 the follower's broker epoch (KIP-903); and 16 the leader's
// address with NOT_LEADER_OR_FOLLOWER (KIP-951).
//
// A broker has one [Server], which starts no goroutine. To follow a request, read server.go, which opens the session,
// then wait.go, which reads and waits, and then response.go.
package fetch

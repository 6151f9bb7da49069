package consumption

// An Observer is notified of the requests of consumers. Brokers call it concurrently, and it must not block.
type Observer interface {
	// Assigned is called before a member gets its assignment in a SyncGroup response. mixed says that the group is a
	// consumer group, in which the generation is the member's own epoch.
	Assigned(by Sender, generation int32, partitions map[string][]int32, mixed bool)
	// Heartbeat is called before a ConsumerGroupHeartbeat is handled. The broker calls succeeded before it sends a
	// response with an assignment. owned is nil if the request has no list of partitions.
	Heartbeat(by Sender, epoch int32, owned []Assigned) (succeeded func(member string, epoch int32, assigned []Assigned))
	// Fetching is called for each partition that a consumer's Fetch request names, unless the request is out of
	// sequence in its fetch session. The sender has no group or member.
	Fetching(by Sender, at Position)
	// ListedLatest is called before a client gets the latest offset of a partition in a ListOffsets response. The sender has
	// no group or member.
	ListedLatest(by Sender, at Position)
	// Committing is called before a commit is handled. The broker calls done before it responds, with the offsets
	// that it acknowledges and those that may have been committed despite an error.
	Committing(by Sender, in Transaction) (done func(acked, uncertain []Position))
}

// A Sender is the origin of a request.
type Sender struct {
	Group, Member string // Member is "" for a commit from outside the group
	ClientID      string
	Host          string // the network endpoint of a link, as in "client-ann", or an IP address
}

// A Transaction identifies the transaction of a commit. It is zero for a commit outside of one.
type Transaction struct {
	ID    string
	Epoch int16 // of the producer
}

// A Position is an offset in a partition.
type Position struct {
	Topic     string
	Partition int32
	Offset    int64
}

// An Assigned is a partition in a heartbeat.
type Assigned struct {
	Topic     string // "" if the topic was deleted
	TopicID   [16]byte
	Partition int32
}

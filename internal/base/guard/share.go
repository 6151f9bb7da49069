package guard

// The guards of share groups.
const (
	// OneLockHolder: a record that a member has locked is not delivered to another one.
	OneLockHolder Guard = 70
	// AckNeedsLock: only the member that holds a record's lock may acknowledge the record, and only until the lock expires.
	AckNeedsLock Guard = 71
	// StartPassesOnlyFinal: the start offset of a share partition does not pass a record that may be delivered again.
	StartPassesOnlyFinal Guard = 72
	// AckAfterStore: an acknowledgement succeeds only once the share coordinator has stored it.
	AckAfterStore Guard = 73
	// ShareLeaderEpoch: the share coordinator rejects a leader once a later one has read the state.
	ShareLeaderEpoch Guard = 74
	// ShareStateEpoch: the share coordinator rejects state that was read before the offsets were reset.
	ShareStateEpoch Guard = 75
	// CloseCountsAsDelivery: records that are released because their session ended keep their delivery count (KAFKA-19972).
	CloseCountsAsDelivery Guard = 76
	// LastAttemptAlone: records that have failed often are delivered in smaller parts, and alone on their last attempt
	// (KAFKA-17541).
	LastAttemptAlone Guard = 77
	// StartStoredFirst: the start offset that share.auto.offset.reset selects is stored before the first fetch returns.
	StartStoredFirst Guard = 78
	// ConfirmLeadership: a leader whose broker session may have expired delivers records only after the share coordinator
	// has confirmed its leader epoch.
	ConfirmLeadership Guard = 79
)

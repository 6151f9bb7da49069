package remoting

// Request codes that clients send.
const (
	Send            = 10
	Pull            = 11
	QueryOffset     = 14
	CommitOffset    = 15
	CreateTopic     = 17
	OffsetForTime   = 29
	MaxOffset       = 30
	MinOffset       = 31
	Heartbeat       = 34
	Unregister      = 35
	SendBack        = 36
	EndTransaction  = 37
	ListMembers     = 38
	Lock            = 41
	Unlock          = 42
	CheckFilter     = 46
	Route           = 105
	SendShortFields = 310 // Send, with field names of one letter
	SendBatch       = 320 // likewise
	LitePull        = 361
)

// Request codes that a broker sends.
const (
	CheckTransaction = 39
	MembersChanged   = 40
)

// Result codes of responses.
const (
	Success        = 0
	SystemError    = 1
	NotSupported   = 3
	IllegalMessage = 13
	NotAvailable   = 14 // clients retry
	NoSuchTopic    = 17
	NothingNew     = 19
	NothingMatched = 20
	OffsetMoved    = 21
	NotFound       = 22
	BadFilter      = 23
)

// Values of the field commitOrRollback of EndTransaction. Any other value means that the producer does not know yet.
const (
	Commit   = 8
	Rollback = 12
)

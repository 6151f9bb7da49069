package consumergroup

import "time"

// A Decision tells the caller what follows from an event.
type Decision struct {
	// Answers are the responses to send, to the current request or to earlier ones.
	Answers []Response
	// Propose must be committed as one entry; report the outcome with Committed, Failed or Close.
	// There is only one proposal at a time: until its outcome is known, nothing else is decided.
	Propose []Record
	// Next is when to call Tick if nothing else happens before; zero means never.
	Next time.Time
}

// A Response is the response to one request.
type Response struct {
	To Token
	// Offset is the newest offset of the metadata log that the response reflects. The group coordinator
	// returns the response once it has replayed up to there.
	Offset int64
	Err    error // one of Kafka's errors, from package metadata; nil if the request succeeded
	Reply  Reply // the reply for the request's type; nil if Err says everything
}

// Config holds the settings of a group, under the names of the broker configs.
type Config struct {
	MinSessionTimeout time.Duration // group.min.session.timeout.ms
	MaxSessionTimeout time.Duration // group.max.session.timeout.ms
	InitialDelay      time.Duration // group.initial.rebalance.delay.ms
	MaxSize           int           // group.max.size
}

// newMemberJoinTimeout is how long a new member's join may wait. The member has no session yet, and
// there is no other sign that its client has given up. As in Kafka.
const newMemberJoinTimeout = 5 * time.Minute

package traffic

import (
	"cmp"
	"slices"
	"time"
)

// An Input is a record that the search has fed to the program.
type Input struct {
	Number    int    `json:"number"` // from 1, in the order of the run
	Token     string `json:"token"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Key       string `json:"key"`
	Value     string `json:"value"`

	Optional  bool `json:"-"` // it needs no result
	KeyNumber int  `json:"-"` // the value of {key}
	Tombstone bool `json:"-"`
	Request   bool `json:"-"` // it needs a result only once it is accepted
	Extra     bool `json:"-"` // it is optional, and the run may end in the middle of its work
}

// A Step is one thing that has happened to a record, or in the run as a whole.
type Step struct {
	Kind    StepKind
	Order   int // among all steps of the run, from 1
	At      time.Time
	Process *Process // nil if no process of the program has done it
	Write   Write    // of a write; a commit has only InTransaction
	Text    string   // an error, a fault, a group, a topic, a service or a place of results

	place *Range // of a Received
}

// A Write says where and how a program has written a record.
type Write struct {
	Topic                     string
	Acks                      int16
	Idempotent, InTransaction bool
}

// A StepKind says what a Step was.
type StepKind int

// The steps of a record.
const (
	Fed               StepKind = iota + 1
	Fetched                    // a response to the process had the record
	SkippedToLatest            // the process began at the latest offset, after the uncommitted record
	PassedOver                 // the process began at a position of its own, after the uncommitted record
	WriteSent                  // to an output topic
	WriteAcknowledged          // likewise
	WriteRejected              // likewise
	WrittenElsewhere           // to a topic that is no output
	StoredElsewhere            // a broker has acknowledged that write
	CommitSent                 // the first request that commits it, or acknowledges it as final
	ResultSeen                 // in one of the places
	ResultGone                 // from a file or a database
	RejectedElsewhere          // a broker has rejected a write to a topic that is no output
	Refused                    // its request has failed
	Requested                  // a request with the record is on its way to the process
	Accepted                   // the process has accepted that request
	Received                   // the process has fetched its token from a topic that is not the input
	SentToService              // the process has sent its token to another server
	ReadFromService            // another server has sent its token to the process
	CalledService              // a further message on that connection, such as COMMIT, without a token
	HeardService               // likewise a response

	// These are steps of the run.
	Started
	Ended
	Joined // the process has completed a rebalance
	CommitRejected
	FaultInjected
	ServiceFailed // that fault was an outage of another server, or has broken a connection to it
	ExpiredDead   // the search has ended a dead process's sessions and transactions before their timeouts
	ExpiredAlive  // the search has ended a paused or unreachable process's sessions before their timeouts
	Left          // the process has left its group
	Stopping      // the search ends the program, to read its last results

	// These are only events.
	Began // the process fetches from an offset at which it had not arrived by reading
	TransactionEnded
	Stored  // by the broker in Text
	Removed // likewise
	MarkerStored
	Effect    // a call of Do
	Responded // to the program in Text
	Printed
	Waiting // where the process is when its story fails

	stepKinds // the length of an array that has each kind as an index
)

// maxRecordSteps is how many steps of each kind a history keeps for a record. The record's other fields cover the later ones too.
const maxRecordSteps = 64

// A Record is the history of one record. Its unexported fields summarize its steps.
type Record struct {
	Input
	Steps   []Step
	Results Results
	// Absent has the places that lack the record although another has it, if the search expects it in all of them.
	Absent []string

	kept     [stepKinds]uint8 // how many of Steps have each kind
	compared []Results        // the results among which there must be no duplicate and no reordering
	held     Step             // the newest step in which a process had the record

	deliveries  int
	firstReader *Process
	fetch       Step     // the newest
	began       StepKind // SkippedToLatest, PassedOver or 0

	writes      int
	write       Step     // the newest step of a write to an output topic
	rejection   Step     // the newest WriteRejected
	otherTopics []string // of each StoredElsewhere

	commit        Step
	committing    *Process // the newest process that has sent a commit for it
	writeAtCommit StepKind
	resultAt      time.Time
}

func (r *Record) apply(s Step) {
	if r.kept[s.Kind] < maxRecordSteps {
		r.kept[s.Kind]++
		r.Steps = append(r.Steps, s)
	}
	if s.holds() {
		r.held = s
	}
	switch s.Kind {
	case Fetched, Requested:
		r.deliveries++
		r.firstReader = cmp.Or(r.firstReader, s.Process)
		r.fetch = s
	case SkippedToLatest, PassedOver:
		r.began = s.Kind
	case WriteSent:
		r.writes++
		r.write = s
	case WriteAcknowledged:
		r.write = s
	case WriteRejected:
		r.write, r.rejection = s, s
	case StoredElsewhere:
		if !slices.Contains(r.otherTopics, s.Write.Topic) {
			r.otherTopics = append(r.otherTopics, s.Write.Topic)
		}
	case CommitSent, Accepted:
		r.committing = s.Process
		r.commit, r.writeAtCommit = s, r.write.Kind
	default:
	}
}

func (r Record) fedAt() time.Time { return r.Steps[0].At }

func (r Record) committed() bool { return r.commit.Kind != 0 }

func (r Record) required() bool { return !r.Optional && (!r.Request || r.committed()) }

// Deliveries returns how many responses have brought the record to the program.
func (r Record) Deliveries() int { return r.deliveries }

// Abandoned reports whether the program regards the record as done: it has committed or skipped it, or believes that its result is stored.
func (r Record) Abandoned() bool {
	w := r.write.Write
	stored := r.write.Kind == WriteAcknowledged || r.writes > 0 && w.Acks == 0
	return r.committed() && !r.commit.Write.InTransaction || stored && !w.InTransaction || r.began == SkippedToLatest
}

// Diverted returns the topic to which the program has written the record, if that is neither an output nor one of the usual ones.
func (r Record) Diverted(usual []string) string {
	for _, topic := range r.otherTopics {
		if !slices.Contains(usual, topic) {
			return topic
		}
	}
	return ""
}

// Orphaned reports whether the record is abandoned, and the last process that had it has ended.
func (r Record) Orphaned() bool {
	return r.Abandoned() && r.held.Process != nil && r.held.Process.endedEarly.Load()
}

// ReadAgainAfterRejection reports whether a broker has rejected the record's result, and the program has then fetched it again.
func (r Record) ReadAgainAfterRejection() bool {
	return r.rejection.Order > 0 && r.fetch.Order > r.rejection.Order
}

// ignoredAfterRestart reports whether the record's first process has ended, and another one has got the record again and
// committed it without a write. That process must have stayed until the end, or a fault may have kept it from writing.
func (r Record) ignoredAfterRestart() bool {
	p := r.commit.Process
	return p != nil && p == r.fetch.Process && p != r.write.Process && r.firstReader.endedEarly.Load() && !p.endedEarly.Load()
}

// Records is a list of records, in the order in which they were fed.
type Records []Record

// Where returns the records for which keep is true.
func (rs Records) Where(keep func(Record) bool) (kept Records) {
	for _, r := range rs {
		if keep(r) {
			kept = append(kept, r)
		}
	}
	return kept
}

// Inputs returns the records without their histories. A request has -1 as its partition and offset.
func (rs Records) Inputs() (inputs []Input) {
	for _, r := range rs {
		if r.Request {
			r.Partition, r.Offset = -1, -1
		}
		inputs = append(inputs, r.Input)
	}
	return inputs
}

// Required returns the records that need a result.
func (rs Records) Required() Records { return rs.Where(Record.required) }

// Ends returns the offset after the last record in each partition. A transaction's marker may stand there.
func (rs Records) Ends() map[int32]int64 {
	ends := map[int32]int64{}
	for _, r := range rs {
		ends[r.Partition] = r.Offset + 1
	}
	return ends
}

// TimePerRecord returns an upper bound of the time that the program needs for a record: the time in which any record was
// waiting for its result, divided by the number of records.
func (rs Records) TimePerRecord() time.Duration {
	var busy time.Duration
	var until time.Time
	done := rs.Where(func(r Record) bool { return !r.resultAt.IsZero() })
	for _, r := range done {
		if r.fedAt().After(until) {
			until = r.fedAt()
		}
		if r.resultAt.After(until) {
			busy += r.resultAt.Sub(until)
			until = r.resultAt
		}
	}
	return busy / time.Duration(max(1, len(done)))
}

// CommitInterval returns the longest time for which a record has waited for its commit.
func (rs Records) CommitInterval() (longest time.Duration) {
	for _, r := range rs.Where(Record.committed) {
		longest = max(longest, r.commit.At.Sub(r.fedAt()))
	}
	return longest
}

// LargestCommit returns the most records that one commit has covered in one partition.
func (rs Records) LargestCommit() (largest int) {
	sizes := map[int]int{}
	for _, r := range rs.Where(Record.committed) {
		sizes[r.commit.Order]++
		largest = max(largest, sizes[r.commit.Order])
	}
	return largest
}

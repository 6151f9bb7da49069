package record

import "fmt"

// An Error lists the records because of which a batch was rejected. It wraps the error that the client
// gets.
type Error struct {
	Records []BadRecord // in order, at least one and at most maxBadRecords
	Err     error
}

// A BadRecord identifies a rejected record and gives the reason.
type BadRecord struct {
	Index int32 // position of the record in its batch
	Why   string
}

func (e *Error) Error() string {
	others := ""
	if n := len(e.Records) - 1; n > 0 {
		others = fmt.Sprintf(" (and %d more)", n)
	}
	return fmt.Sprintf("record %d: %s%s: %v", e.Records[0].Index, e.Records[0].Why, others, e.Err)
}

// Unwrap returns the error that the client gets.
func (e *Error) Unwrap() error { return e.Err }

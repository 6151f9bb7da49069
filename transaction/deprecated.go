package transaction

// NamesState is the former name of [IsStateName].
//
// Deprecated: use IsStateName.
func NamesState(name string) bool { return IsStateName(name) }

// Asked is the former name of [ProducerRequested].
//
// Deprecated: use ProducerRequested.
const Asked = ProducerRequested

// Marked is the former name of [MarkersWritten].
//
// Deprecated: use MarkersWritten.
const Marked = MarkersWritten

// Moment is the former name of [StepContext].
//
// Deprecated: use StepContext.
type Moment = StepContext

// Unknown is the former name of [UnknownEntry].
//
// Deprecated: use UnknownEntry.
func Unknown(id string) Entry { return UnknownEntry(id) }

package history

// A RecordError is a violation at a known place in a log. Find it in an error of [Group.Broken] or [Records.Broken]
// with errors.As.
type RecordError struct {
	Topic     string
	Partition int32
	Offset    int64  // of the record, or of the first one if the violation concerns several
	Client    string // name of the producer, reader or member concerned; "" if it is not known
	Err       error  // the whole message; it wraps the kind of violation, such as [ErrLost]

	_ struct{}
}

func (e *RecordError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *RecordError) Unwrap() error { return e.Err }

// A place is where a violation was found, and which client it concerns.
type place struct {
	topic  string
	at     position
	client string
}

// locate returns err as a *RecordError, or unchanged if the offset is not known.
func (p place) locate(err error) error {
	if p.at.offset < 0 {
		return err
	}
	return &RecordError{Topic: p.topic, Partition: p.at.partition, Offset: p.at.offset, Client: p.client, Err: err}
}

func (s *Send) place() place { return place{s.record.topic.name, s.at, s.by.name} }

func (c *logCopy) place() place { return place{c.record.topic.name, c.at, c.readers[0].name} }

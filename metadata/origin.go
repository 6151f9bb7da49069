package metadata

// An Origin identifies a client request that a broker forwards to the active coordinator, so that the coordinator
// can detect duplicates. A broker has a few forwarding slots (Lane), and each slot carries one request at a time.
// So a higher Number in a slot means that the broker no longer waits for the slot's earlier requests.
type Origin struct {
	Broker      int32
	BrokerEpoch int64 // when the request was sent for the first time
	Lane        int32 // the forwarding slot; below ForwardingSlots
	Number      int64 // sequence number within the slot; above 0
}

// ForwardingSlots is the number of forwarding slots, which is how many requests a broker can forward to the active
// coordinator at a time. It may be raised but never lowered, because existing Raft logs contain slot numbers.
const ForwardingSlots = 16

// Origin appends an origin.
func (e *Encoder) Origin(o Origin) {
	e.Int(int64(o.Broker))
	e.Int(o.BrokerEpoch)
	e.Int(int64(o.Lane))
	e.Int(o.Number)
}

// Origin reads an origin.
func (d *Decoder) Origin() Origin {
	o := Origin{Broker: d.Int32(), BrokerEpoch: d.Int(), Lane: d.Int32(), Number: d.Int()}
	if d.err == nil && (o.Lane < 0 || o.Lane >= ForwardingSlots || o.Number <= 0) {
		d.Fail("invalid origin: request %d in forwarding slot %d", o.Number, o.Lane)
		return Origin{}
	}
	return o
}

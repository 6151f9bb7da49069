package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A carrier is a simulated connection. While no fault could meet a message, it takes a Go value in the place of
// the bytes. Client.DoWithin and Client.Fetch use that, and request and answer each fall back to bytes by
// themselves. It takes a sixth off an acknowledgement from three replicas (BenchmarkAckInTurns in bench/peers), and a
// seventh off an idle hour (TestAnIdleHourIsCheap in bench).
type carrier interface {
	Undisturbed() bool
	AcceptParcels(accept func(parcel any) (ok bool))
	SendParcel(parcel any) (ok bool)
	ReturnParcel(parcel any) (ok bool)
	AwaitParcel() (parcel any)
}

// encodeAllVariable is the environment variable that turns parcels off, so that a test run can show that they change
// no result. Each new server reads it: the cache of `go test` does not notice a variable that is read before main.
const encodeAllVariable = "BROKERSIM_ENCODE_ALL"

// A parcel takes a request to the server, and the answer back. It belongs to whoever has received it last.
type parcel struct {
	header  Header
	request kmsg.Request
	reply   Reply // only Response, Records and Release
}

// An arrival is a message as it has come: one of the two.
type arrival struct {
	frame  *[]byte
	parcel *parcel
}

// Undisturbed reports whether a round trip would now take no time and be seen by nobody. Only a simulated
// connection can know that.
func (c *Conn) Undisturbed() bool { return c.carrier != nil && c.carrier.Undisturbed() }

// acceptParcel queues a parcel as readAhead would a frame. It is only called while that waits for bytes.
func (c *Conn) acceptParcel(v any) (ok bool) {
	p, ok := v.(*parcel)
	if !ok || len(c.frames) > 0 || !c.server.admits(p) {
		return false
	}
	c.idle.touch()
	c.countQueued()
	c.frames <- arrival{parcel: p}
	return true
}

// sendBack answers a request in the parcel in which it came, if it can. Then the client releases the reply.
func (c *Conn) sendBack(p *pending, resp kmsg.Response) (ok bool) {
	if p.parcel == nil {
		return false
	}
	resp.SetVersion(p.header.Version)
	p.parcel.reply = Reply{Response: resp, Records: p.Records, Release: p.Release}
	return c.carrier.ReturnParcel(p.parcel)
}

// sendParcel sends a request as a parcel, if it can.
func (c *clientConn) sendParcel(h Header, req kmsg.Request) (ok bool) {
	h.Key, h.Version = req.Key(), req.GetVersion()
	c.parcel = parcel{header: h, request: req}
	return c.carrier != nil && c.carrier.SendParcel(&c.parcel)
}

package consumergroup

import (
	"fmt"
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A core is the part of a Group that all protocols use, and that remains when the group changes its protocol: the
// settings, the clock, and the output of the current event.
type core struct {
	id      string
	config  Config
	cluster Cluster

	exists  bool          // the group has a record, which may not be committed yet
	current groupProtocol // a group that does not exist is an empty classic group

	time  clock
	now   time.Time  // the group's time of the current event
	batch []Record   // recorded, but not proposed yet
	out   []Response // responses of the current event
}

// A groupProtocol holds the members and deadlines of a group, and decides by the rules of one protocol. It is a
// *classicGroup, a *consumerGroup or a *shareGroup.
type groupProtocol interface {
	// handleClassic processes a request of the classic protocol, which a client can send to a group of any type.
	handleClassic(Request)
	// nextDeadline returns the earliest deadline, in the group's time; zero if there is none.
	nextDeadline() time.Time
	// expireAt handles one timeout that is due at the given time. Each call removes a deadline, or moves it past now.
	expireAt(due time.Time)
	// failWaitingRequests responds to the waiting requests of all members with err.
	failWaitingRequests(err error)
}

// earlier returns the earlier of two deadlines. A deadline that is zero does not apply.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// respond adds the response to a request to the current event's output. It ignores token 0.
func (c *core) respond(to Token, err error, reply Reply) {
	if to == 0 {
		return
	}
	if err != nil {
		err = fmt.Errorf("group %s: %w", c.id, err)
	}
	c.out = append(c.out, Response{To: to, Err: err, Reply: reply})
}

// record records a change that is to be committed. The caller has already made the change.
func (c *core) record(r Record) {
	c.batch = append(c.batch, r)
	c.exists = true
}

// realNow returns the real time of the current event, in ms since 1970. Records must not contain the
// group's own time, because other nodes do not know how far it is behind.
func (c *core) realNow() int64 { return c.now.Add(c.time.behind).UnixMilli() }

// checkJoinLimits checks the parts of a Join that do not depend on the group.
func (c *core) checkJoinLimits(r Join) error {
	switch {
	case len(r.NewMemberID) > math.MaxInt16: // The id contains the client's name, and must fit into a protocol string.
		return fmt.Errorf("the client's name is too long: its member id would exceed %d bytes: %w", math.MaxInt16, metadata.ErrInvalidRequest)
	case r.SessionTimeout < c.config.MinSessionTimeout || r.SessionTimeout > c.config.MaxSessionTimeout:
		return fmt.Errorf("the session timeout of %v is outside the allowed range of %v to %v: %w",
			r.SessionTimeout, c.config.MinSessionTimeout, c.config.MaxSessionTimeout, metadata.ErrInvalidSessionTimeout)
	}
	return nil
}

package consumergroup

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A client is a simulated consumer: it joins, syncs, owns partitions, and behaves like Kafka's own
// clients when a request is rejected.
type client struct {
	w         *harness
	name      string
	processes int // number of processes so far
	instance  string
	session   time.Duration
	timeout   time.Duration // time to rejoin
	coop      bool          // gives up partitions one by one (KIP-429), instead of all of them at a rebalance
	protocol  []Protocol    // nil if it is to be derived
	kind      string        // protocol type
	version   int           // of JoinGroup

	id           string // "" if it has none
	newID        string // the id that the group coordinator generated for the current join
	lastJoin     Join   // the newest join
	previousJoin Join   // the last join of the previous process
	generation   int32
	leads        bool
	members      []JoinedMember
	chosen       string // the generation's protocol
	owned        []string
	stale        bool // it has reported partitions as its own, and given them up since
	phase        phase
}

type phase byte

const (
	mustJoin phase = iota // has to join
	joining
	joined // has to sync
	syncing
	working
	leaving
)

func (h *harness) client(name string) *client {
	i := slices.IndexFunc(h.clients, func(c *client) bool { return c.name == name })
	if i < 0 {
		h.clients = append(h.clients, &client{
			w: h, name: name, session: 10 * time.Second, timeout: time.Minute, kind: ConsumerProtocolType, version: 9, generation: -1,
		})
		i = len(h.clients) - 1
	}
	return h.clients[i]
}

// protocols returns the client's protocols. Cooperative clients tell which partitions they own.
func (c *client) protocols() []Protocol {
	switch {
	case c.protocol != nil:
		return c.protocol
	case c.coop:
		return []Protocol{{"cooperative", strings.Join(c.owned, ",")}}
	default:
		return []Protocol{{"range", "orders"}}
	}
}

// join asks to join. An eager client gives up all its partitions first.
func (c *client) join() {
	if !c.coop {
		c.owned = nil
	}
	c.phase = joining
	if c.id == "" {
		c.processes++
		c.newID = c.w.newMemberID(c.name, c.processes)
	}
	c.sendJoin(c.id)
}

// resendJoin sends the same join again, as the group coordinator does if it gets no response.
func (c *client) resendJoin() {
	c.abandon()
	c.phase = joining
	c.sendJoin("")
}

// sendStaleJoin delivers a delayed copy of the previous process's last join. No client waits for the response.
func (c *client) sendStaleJoin() {
	c.w.send(nil, func(t Token) Request {
		r := c.previousJoin
		r.Token = t
		return r
	})
}

func (c *client) sendJoin(id string) {
	c.lastJoin = Join{
		MemberID: id, NewMemberID: c.newID, Instance: c.instance, ClientID: c.name,
		SessionTimeout: c.session, RebalanceTimeout: c.timeout, ProtocolType: c.kind, Protocols: c.protocols(),
		IDRequired: c.version >= 4, SkipsAssignment: c.version >= 9,
	}
	c.w.send(c, func(t Token) Request {
		r := c.lastJoin
		r.Token = t
		return r
	})
}

// sync asks for the assignment. The group leader brings those of all members.
func (c *client) sync(assignments []Assignment) {
	c.phase = syncing
	c.w.send(c, func(t Token) Request {
		return Sync{Token: t, MemberID: c.id, Instance: c.instance, Generation: c.generation, ProtocolType: c.kind, Protocol: c.chosen, Assignments: assignments}
	})
}

func (c *client) heartbeat() {
	c.w.send(c, func(t Token) Request {
		return Heartbeat{Token: t, MemberID: c.id, Instance: c.instance, Generation: c.generation}
	})
}

// leave ends the membership. The client gives up its partitions first.
func (c *client) leave() {
	c.owned, c.phase = nil, leaving
	c.w.send(c, func(t Token) Request { return Leave{t, []LeavingMember{{c.id, c.instance}}} })
}

func (c *client) commit() error {
	err := c.w.commitOffsets(Committer{MemberID: c.id, Instance: c.instance, Generation: c.generation})
	if err == nil && c.w.group != nil {
		c.w.apply(c.w.group.Handle(ImplicitHeartbeat{c.id, c.instance}, c.w.now))
	}
	return err
}

// restart replaces the client's process with a new one that has no state.
func (c *client) restart() {
	c.abandon()
	c.previousJoin = c.lastJoin
	c.forget()
}

func (c *client) forget() {
	c.id, c.generation, c.owned, c.phase, c.leads, c.members = "", -1, nil, mustJoin, false, nil
}

// abandon stops waiting, so the client receives no responses to its outstanding requests.
func (c *client) abandon() {
	for _, token := range c.w.waiting() {
		if call := c.w.calls[token]; call.by == c {
			call.by = nil
		}
	}
}

// lost is called when a request gets no response.
func (c *client) lost(r Request) {
	switch r.(type) {
	case Join:
		c.phase = mustJoin
	case Sync:
		c.phase = mustJoin
	case Leave:
		c.forget()
	}
}

// receive processes a response.
func (c *client) receive(r Request, a Response) {
	if h, ok := r.(Heartbeat); ok && (c.phase != working || h.MemberID != c.id || h.Generation != c.generation) {
		return // it belongs to an earlier membership or generation
	}
	switch {
	case errors.Is(a.Err, metadata.ErrMemberIDRequired):
		c.id, c.phase = a.Reply.(JoinReply).MemberID, mustJoin
	case errors.Is(a.Err, metadata.ErrUnknownMemberID), errors.Is(a.Err, metadata.ErrFencedInstanceID),
		errors.Is(a.Err, metadata.ErrGroupMaxSizeReached):
		c.forget()
	case errors.Is(a.Err, metadata.ErrIllegalGeneration):
		c.generation, c.owned, c.phase = -1, nil, mustJoin
	case a.Err != nil:
		c.phase = mustJoin // the client has not lost anything yet
	default:
		c.applyReply(r, a)
	}
}

func (c *client) applyReply(r Request, a Response) {
	switch reply := a.Reply.(type) {
	case JoinReply:
		if c.generation >= 0 && reply.Generation > c.generation+1 {
			c.stale, c.owned = c.owned != nil, nil // the client missed a whole generation: another member may own its partitions now (KIP-792)
		}
		c.chosen = reply.Protocol
		c.id, c.generation, c.phase = reply.MemberID, reply.Generation, joined
		c.leads, c.members = reply.Leader == reply.MemberID && !reply.SkipAssignment, reply.Members
	case SyncReply:
		before := c.owned
		c.owned, c.phase = partitions(reply.Assignment), working
		if c.stale || c.coop && slices.ContainsFunc(before, func(p string) bool { return !slices.Contains(c.owned, p) }) {
			c.phase = mustJoin // the client gave something up: another member may get it in the next rebalance
		}
		c.stale = false
	default:
		if _, ok := r.(Leave); ok {
			c.forget()
		}
	}
}

// assign does what a group leader does: it gives every partition to one member. Cooperative members
// keep what they own, and a partition that moves has no owner for one generation.
func (c *client) assign(count int) []Assignment {
	assignments := make([]Assignment, len(c.members))
	given := make([][]string, len(c.members))
	for p := range count {
		if len(c.members) == 0 {
			return nil // the client is not the group leader
		}
		i := p % len(c.members)
		if c.coop {
			owner := slices.IndexFunc(c.members, func(m JoinedMember) bool {
				return slices.Contains(partitions(m.Metadata), strconv.Itoa(p))
			})
			if owner >= 0 && owner != i {
				continue // its owner has to give it up first
			}
		}
		given[i] = append(given[i], strconv.Itoa(p))
	}
	for i, m := range c.members {
		assignments[i] = Assignment{m.ID, strings.Join(given[i], ",")}
	}
	return assignments
}

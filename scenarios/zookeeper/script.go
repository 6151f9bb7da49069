package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// Arrow stands between a request of the script and its answer.
const Arrow = " => "

// A Player sends the requests of a script, whose head explains them, to one server.
type Player struct {
	dial    func() net.Conn
	clients map[string]*client
	seen    int64 // the newest zxid before the request
	marked  int64
}

type client struct {
	net.Conn // nil: hung up
	session  znode.Session
}

// NewPlayer returns one. The caller closes what it has dialed.
func NewPlayer(dial func() net.Conn) *Player {
	return &Player{dial: dial, clients: map[string]*client{}}
}

// Play sends a request. It returns the answer, and what else each client is told.
func (p *Player) Play(line string) string {
	words := strings.Fields(line)
	var told []string
	switch who, op := words[0], operations[words[1]]; words[1] {
	case "mark":
		p.marked = p.seen
	case "connect":
		told = []string{p.connect(who, words[2], words[3:])}
	default:
		events, answer, _ := p.ask(p.clients[who], op, words[2:])
		told = append(events, answer)
	}
	newest := p.seen
	for _, who := range slices.Sorted(maps.Keys(p.clients)) {
		if c := p.clients[who]; c.Conn != nil {
			events, answer, zxid := p.ask(c, operations["sync"], []string{"/"})
			if newest = max(newest, zxid); c.Conn == nil {
				events = append(events, answer)
			}
			if events != nil {
				told = append(told, fmt.Sprint(who, events))
			}
		}
	}
	p.seen = newest
	return cmp.Or(strings.Join(told, " "), "ok")
}

// connect asks for a session, or with a name for that client's, or with a further word without its password.
func (p *Player) connect(who, timeout string, as []string) string {
	var had znode.Session
	if len(as) > 0 {
		had = p.clients[as[0]].session
		had.Password[0] += byte(len(as) - 1)
	}
	c := &client{Conn: p.dial()}
	p.clients[who] = c
	c.send(jute.Fields{}.Int(0).Long(0).Int(int32(number(timeout))).Long(had.ID).Buffer(had.Password[:]).Bool(true))
	frame, err := jute.ReadFrame(c)
	if err != nil {
		return "closed"
	}
	r := jute.NewReader(frame)
	_, granted, id := r.Int(), r.Int(), r.Long()
	c.session.ID = id
	copy(c.session.Password[:], r.Buffer())
	return fmt.Sprintf("timeout=%d expired=%t same=%t readOnly=%t bytes=%d", granted, id == 0, id == had.ID, r.Bool(), len(frame))
}

func (c *client) send(message jute.Fields) {
	c.SetDeadline(time.Now().Add(20 * time.Second))
	_, _ = c.Write(jute.Fields{}.Buffer(message)) // then no answer comes
}

func (p *Player) ask(c *client, op operation, args []string) (events []string, answer string, zxid int64) {
	if c.Conn == nil {
		return nil, "closed", 0
	}
	c.send(p.encode(jute.Fields{}.Int(1).Int(int32(op.code)), op.request, args))
	for {
		frame, err := jute.ReadFrame(c)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return append(events, "silent"), "", 0
		} else if err != nil {
			c.Conn = nil
			return events, "closed", 0
		}
		r := jute.NewReader(frame)
		switch xid, zxid, code := r.Int(), r.Long(), r.Int(); {
		case xid == -1:
			kind, _, path := r.Int(), r.Int(), r.Text()
			if events = append(events, string(" +-~*"[kind])+path); zxid <= p.seen {
				events[len(events)-1] += "?"
			}
		case code != 0:
			if e := znode.Error(code); e == znode.ErrUnimplemented || e == znode.ErrAuthFailed {
				_, _ = jute.ReadFrame(c) // ZooKeeper hangs up a little later, and might answer once more
			}
			return events, znode.Error(code).Error(), zxid
		default:
			answer = p.decode(r, op.answer)
			if r.Err() != nil {
				answer += " and too little"
			} else if r.Bool(); r.Err() == nil {
				answer += " and more"
			}
			return events, answer, zxid
		}
	}
}

func number(word string) int64 {
	n, _ := strconv.ParseInt(word, 0, 64)
	return n
}

package broker

// Fetch (key 1), versions 4 to 18, for consumers and for followers: a follower is a consumer that
// names its broker id and may read past the high watermark.
//
// A fetch is answered when MinBytes are there, when a partition has an error or diverges, or after
// MaxWait. If there is no partition to read, neither in the request nor in its session, it is
// answered at once: a Java consumer that closes ends its session with such a fetch. That of an idle follower
// may stand for several (fetch_standing.go).
//
// MaxBytes and each partition's limit hold (KIP-74), but the first batch of an answer is always
// whole, however large it is. So are all others, except that a strict cluster cuts off the last one
// at the limit, as Kafka does for consumers (fetch_cut.go). The partitions of a session (KIP-227) are
// read in the order of its queue: one that gave records goes to the end of the queue, and one whose
// records did not fit comes first the next time, so that none starves.
//
// A consumer with read_committed gets, and waits for, only what lies below the last stable offset. The
// batches of aborted transactions are among that: the answer lists these, and the consumer drops them.
//
// With replica.selector.class, from version 11 on, followers answer consumers too, and the leader sends a
// consumer to one in its rack (KIP-392). That and the leader's throttle are in fetch_read.go.
//
// Left out: the high watermark that KIP-1166 lets a fetcher send, which is ignored.
//
// Versions: 7 sessions; 9 the leader epoch that the fetcher knows; 10 zstd, for which earlier
// versions get UNSUPPORTED_COMPRESSION_TYPE (KIP-110); 12 flexible, the epoch of the last record
// fetched, and diverging epochs in the answer; 13 topics by id; 15 the follower's broker epoch
// (KIP-903); 16 leaders' addresses beside NOT_LEADER_OR_FOLLOWER (KIP-951).

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/quota"
	"github.com/brokersim/brokersim/wire"
)

// Bounds on what a fetch may ask for.
const (
	maxFetchBytes = 55 << 20 // Kafka's fetch.max.bytes
	maxFetchWait  = 5 * time.Minute
)

// readCommitted is the isolation level, in Fetch and ListOffsets, that hides undecided transactions.
const readCommitted = 1

// errFetchSessionTopicID is the error of a request that uses topic ids in a session that uses
// names, or the reverse.
var errFetchSessionTopicID = errors.New("fetch session topic id error")

// A fetchServer answers the fetches of consumers and followers.
type fetchServer struct {
	cfg      Config
	lookup   *lookup
	quotas   *clientQuotas
	sessions fetchSessions
	buffers  recordBuffers
	empties  recordBuffers // for answers without records, which would keep large buffers alive on an idle broker
	throttle throttle
	wide     wideAppends
}

func newFetchServer(cfg Config, lookup *lookup, quotas *clientQuotas) *fetchServer {
	s := &fetchServer{cfg: cfg, lookup: lookup, quotas: quotas}
	s.throttle.rate = func() int64 { return cfg.config().LeaderThrottledRate }
	s.sessions.init(cfg.Seed, time.Now())
	return s
}

// fetch answers a fetch. It returns when the answer is complete.
func (server *fetchServer) fetch(ctx context.Context, r *wire.Request, req *kmsg.FetchRequest) wire.Reply {
	follower, epoch := fetcherOf(req)
	if follower >= 0 && r.Conn.Listener() != metadata.InternalListener {
		return refusedFetch(req, metadata.ErrClusterAuthorizationFailed)
	}
	session, err := server.openSession(req, follower, epoch)
	if err != nil {
		return refusedFetch(req, err)
	}
	f := &fetch{
		server: server, session: session, followerEpoch: epoch,
		anyReplica: follower < 0 && req.Version >= 11 && server.cfg.config().NearestReplica, rack: req.Rack,
		noZstd:   req.Version < 10,
		full:     req.SessionEpoch == newSessionEpoch || req.SessionEpoch == noSessionEpoch,
		maxBytes: int(min(max(0, req.MaxBytes), maxFetchBytes)),
		looked:   session.looked[:0],
	}
	q, limited := server.quotas.of(r, metadata.ConsumerByteRate)
	if limited {
		f.maxBytes = q.Limit.AtOnce(f.maxBytes)
	}
	f.minBytes = min(int(req.MinBytes), f.maxBytes)
	maxWait := min(time.Duration(req.MaxWaitMillis)*time.Millisecond, maxFetchWait)
	if follower >= 0 {
		f.hurry = r.Conn.Behind()
		if wire.Standing(req) {
			f.standing = standing{r.Conn, time.Now().Add(standsFor)}
		}
		if !session.filled {
			f.patience = min(maxWait, server.cfg.config().ReplicaLagTimeMax/4)
		}
	}
	defer f.finish() // even if the request ends in a panic
	f.run(ctx, maxWait)
	if limited && f.bytes > 0 {
		if delay := server.quotas.charge(q, (*quota.Bucket).TakeIfFits, float64(f.bytes)); delay > 0 {
			return wire.Reply{Response: f.withhold(req), Mute: delay}
		}
	}
	return f.reply(r, req)
}

// refusedFetch answers a whole fetch with an error. Before version 7 the answer has no field for
// that, so each partition has the error.
func refusedFetch(req *kmsg.FetchRequest, err error) wire.Reply {
	if req.Version < 7 {
		return wire.Reply{Response: wire.ErrorAnswer(req, fetchCode(err))}
	}
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	resp.ErrorCode, resp.Topics = fetchCode(err), []kmsg.FetchResponseTopic{}
	return wire.Reply{Response: resp}
}

// openSession returns the session that the request belongs to, marked as in use and updated with
// what the request says. A follower's session belongs to one broker epoch: under another one, its
// partitions would not be looked at until they have news.
func (server *fetchServer) openSession(req *kmsg.FetchRequest, follower int32, epoch int64) (*fetchSession, error) {
	c, byID := &server.sessions, req.Version >= 13
	switch req.SessionEpoch {
	case newSessionEpoch, noSessionEpoch:
		if req.SessionID != 0 {
			c.remove(req.SessionID, follower)
		}
		s := newFetchSession(byID, follower)
		s.registered, s.number = epoch, c.begun.Add(1)
		s.update(req)
		if req.SessionEpoch == newSessionEpoch && server.mayHaveSession(follower) {
			s.watching = c.open(s, time.Now())
		}
		return s, nil
	}
	s, err := c.begin(req.SessionID, req.SessionEpoch, byID, follower)
	if err != nil {
		return nil, err
	}
	if s.registered != epoch {
		c.end(s, time.Now())
		c.remove(s.id, follower)
		return nil, metadata.ErrFetchSessionIDNotFound
	}
	if s.update(req); len(s.parts) == 0 { // as in Kafka, nothing is left to keep
		c.remove(s.id, follower)
		s.id = 0
	}
	return s, nil
}

// mayHaveSession reports whether a fetcher may have a session. Followers that the cluster does not
// know may not, so that the number of followers' sessions is bounded.
func (server *fetchServer) mayHaveSession(follower int32) bool {
	if follower < 0 {
		return true
	}
	_, known := server.lookup.image().Broker(follower)
	return known
}

// update applies what a request says about the session's partitions, and queues those that it
// names.
func (s *fetchSession) update(req *kmsg.FetchRequest) {
	if committed := s.follower < 0 && req.IsolationLevel == readCommitted; committed != s.committed {
		s.committed = committed
		for _, p := range s.parts {
			s.push(p) // there may be more to read, without any news
		}
	}
	for _, t := range req.ForgottenTopics {
		for _, n := range t.Partitions {
			s.forget(s.key(t.Topic, t.TopicID, n))
		}
	}
	for _, t := range req.Topics {
		for i := range t.Partitions {
			w := &t.Partitions[i]
			p := s.want(s.key(t.Topic, t.TopicID, w.Partition))
			p.offset, p.logStart = w.FetchOffset, w.LogStartOffset
			p.maxBytes = int(max(0, w.PartitionMaxBytes))
			if s.follower >= 0 && p.currentEpoch != w.CurrentLeaderEpoch {
				p.toldHW, p.toldLogStart = -1, -1 // it ignores an answer that comes after its epoch has ended
			}
			p.currentEpoch, p.lastEpoch = w.CurrentLeaderEpoch, w.LastFetchedEpoch
			p.named = true
			s.push(p)
		}
	}
}

// topic returns the key without its partition.
func (k fetchKey) topic() fetchKey { return fetchKey{id: k.id, name: k.name} }

func (s *fetchSession) key(name string, id [16]byte, partition int32) fetchKey {
	if s.byID {
		return fetchKey{id: id, partition: partition}
	}
	return fetchKey{name: name, partition: partition}
}

// finish queues the partitions that the next request must look at even without news, and gives the
// session back.
func (f *fetch) finish() {
	s := f.session
	for i := len(f.looked) - 1; i >= 0; i-- {
		if p := f.looked[i]; p.look.starved {
			s.pushFront(p)
		}
	}
	for _, p := range f.looked {
		if l := &p.look; l.err != nil || l.diverging != nil || l.redirected || len(l.records) > 0 {
			s.push(p)
		}
		p.look = look{}
	}
	clear(f.looked)
	clear(s.answered)
	s.looked, s.filled = f.looked, f.bytes > f.maxBytes/8*7
	if s.id == 0 {
		s.close()
		return
	}
	f.server.sessions.end(s, time.Now())
}

// fetchCode returns Kafka's code for an error of a fetch.
func fetchCode(err error) int16 {
	if errors.Is(err, errFetchSessionTopicID) {
		return kerr.FetchSessionTopicIDError.Code
	}
	return wire.Code(err)
}

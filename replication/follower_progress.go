package replication

import "time"

// followers holds the leader's view of the other assigned replicas, in assignment order.
type followers []follower

// A follower is the leader's view of another replica.
type follower struct {
	broker      int32
	brokerEpoch int64     // from its latest fetch; -1: no fetch in this leader epoch
	session     int64     // fetch session number of its latest fetch
	logEnd      int64     // its newest fetch offset; -1: none in this leader epoch
	logStart    int64     // durable log start offset from its latest fetch; -1: no fetch in this leader epoch
	caughtUp    time.Time // when it was last caught up, or when the epoch began if it was in the ISR; zero: neither

	fetched         time.Time // when its newest fetch came
	leaderEndBefore int64     // the leader's log end at that moment
}

func unknownFollower(broker int32) follower {
	return follower{broker: broker, brokerEpoch: -1, logEnd: -1, logStart: -1}
}

// of returns the follower on the given broker, or nil if there is none.
func (all followers) of(broker int32) *follower {
	for i := range all {
		if all[i].broker == broker {
			return &all[i]
		}
	}
	return nil
}

// forAssignment returns the followers for a new replica assignment. A follower that was already assigned keeps its
// progress.
func (all followers) forAssignment(replicas []int32, self int32) followers {
	next := make(followers, 0, len(replicas))
	for _, broker := range replicas {
		if broker == self {
			continue
		}
		if f := all.of(broker); f != nil {
			next = append(next, *f)
		} else {
			next = append(next, unknownFollower(broker))
		}
	}
	return next
}

// A FollowerFetch describes a fetch by a follower whose log is known to match the leader's up to Offset.
type FollowerFetch struct {
	Broker      int32
	BrokerEpoch int64
	Session     int64 // fetch session number; later sessions have larger numbers
	Offset      int64 // the follower's log end offset
	LogStart    int64 // the follower's durable log start offset
}

// progress records a fetch. A follower is caught up now if it fetches at the leader's log end. It was caught up at
// its previous fetch if it has now reached the log end of that time. The second rule is needed on a busy partition,
// where the log end moves between any two fetches.
func (f *follower) progress(fetch FollowerFetch, leaderEnd int64, now time.Time) {
	if fetch.BrokerEpoch != f.brokerEpoch && f.brokerEpoch >= 0 {
		*f = unknownFollower(f.broker) // the broker has restarted, and its log may have changed
	}
	switch {
	case fetch.Offset >= leaderEnd:
		f.caughtUp = now
	case !f.fetched.IsZero() && fetch.Offset >= f.leaderEndBefore && f.fetched.After(f.caughtUp):
		f.caughtUp = f.fetched
	}
	f.brokerEpoch, f.session, f.logEnd, f.logStart = fetch.BrokerEpoch, fetch.Session, fetch.Offset, fetch.LogStart
	f.fetched, f.leaderEndBefore = now, leaderEnd
}

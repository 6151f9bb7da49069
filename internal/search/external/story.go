package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// The times of the story.
const (
	tick      = 100 * time.Millisecond  // between two checks of the program's state
	burstTime = 1200 * time.Millisecond // in which the first records are fed
	trickle   = 500 * time.Millisecond  // between two further records
	// The run without faults feeds records until it has seen a heartbeat of a classic group and two automatic commits.
	minSurveyTime = 4 * time.Second
	maxSurveyTime = 12 * time.Second
	joinTime      = 5 * time.Second  // how long the first record waits for an instance that has connected, and gets no partition
	stopTime      = 10 * time.Second // how long the program may take to write its last results after SIGTERM
)

// maxTrickled is how many records a run feeds one by one, while it waits for its faults.
const maxTrickled = 40

var errStall = errors.New("the program makes no progress")

// A story is the main goroutine of a run.
type story struct {
	*run
	result *result
	maker  *recordMaker

	idle          time.Duration // see position
	lastTick      time.Time
	progress      [2]int64 // results, and positions in the input
	startsAtReset int32
	stallCause    string // what the processes showed at the decision flushOrStall
}

func newStory(r *run, res *result) *story {
	return &story{run: r, result: res, maker: newRecordMaker(&r.search.Options, r.prefix), lastTick: time.Now()}
}

// tell runs the story. It stores a finding in the result, and returns an error only if there can be no verdict.
func (s *story) tell(ctx context.Context) error {
	for _, in := range s.instances {
		s.faults.Go(in.name, in.main)
	}
	for _, step := range []func(context.Context) error{s.awaitFetches, s.feed, s.awaitEnd, s.checkResults} {
		switch err := step(ctx); {
		case errors.Is(err, errStall):
			return s.reportStall(cmp.Or(s.stallCause, s.causeOfStall(s.view())))
		case err != nil:
			return err
		}
	}
	return nil
}

// A view is the state of the running processes.
type view struct {
	positions         map[int32]int64 // the highest fetch offset in each partition of the input
	starting          time.Duration   // the age of the oldest process that has not connected, or 0
	connected, joined int             // processes that have connected, and those that have also fetched
	knownStall        *knownStall
}

func (s *story) view() view {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	v := view{positions: map[int32]int64{}}
	for _, in := range s.instances {
		p := in.current.Load()
		if p == nil {
			continue
		}
		if !p.client.connected {
			v.starting = max(v.starting, time.Since(p.started))
			continue
		}
		v.connected, v.joined = v.connected+1, v.joined+min(1, len(p.client.positions))
		for partition, offset := range p.client.positions {
			if known, ok := v.positions[partition]; !ok || offset > known {
				v.positions[partition] = offset
			}
		}
		v.knownStall = cmp.Or(v.knownStall, p.client.knownStall(time.Now(), s.idle))
	}
	return v
}

// wait waits for a moment, and measures the time without progress. That time leaves out faults and the first few starts.
func (s *story) wait(ctx context.Context, d time.Duration) (view, error) {
	const excusedStarts = 3
	if clock.Sleep(ctx, d) != nil {
		return view{}, context.Cause(ctx)
	}
	s.resultFiles() // checks their sizes
	v := s.view()
	_, inForce := s.faults.Outstanding()
	switch {
	case inForce > 0:
		s.resetIdle()
	case v.starting > s.search.StartTimeout || !slices.ContainsFunc(s.instances, func(in *instance) bool { return !in.done.Load() }):
		return v, errStall
	case v.knownStall != nil:
		return v, v.knownStall
	case v.starting == 0 || s.starts.Load()-s.startsAtReset > excusedStarts*int32(len(s.instances)):
		s.idle += time.Since(s.lastTick)
	}
	s.lastTick = time.Now()
	return v, nil
}

func (s *story) resetIdle() { s.idle, s.startsAtReset = 0, s.starts.Load() }

func (s *story) limits() limits {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	longestWait := realQuiet / 2 // nothing is known about the program yet
	if s.profile != nil {
		longestWait = s.profile.longestWait
	}
	return limitsFor(&s.search.Options, s.realTimeouts, longestWait, max(s.faults.SessionTimeout(), s.traffic.transactionTimeout))
}

// awaitFetches waits until the program reads every partition of the input. A program that starts at the latest offset would
// skip earlier records.
func (s *story) awaitFetches(ctx context.Context) error {
	for {
		v, err := s.wait(ctx, tick/2)
		switch all := len(s.instances); {
		case err != nil:
			return err
		case len(v.positions) >= s.search.Partitions && (v.joined == all || v.starting == 0 && s.idle > joinTime):
			return nil
		case s.idle > s.limits().stall, s.profile == nil && s.idle > shortStall/3 && !s.askedForInput():
			return errStall
		}
	}
}

func (s *story) askedForInput() bool {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	return len(s.traffic.asked) == 0 || s.traffic.asked[s.search.Input]
}

// feed writes a burst of records, and then single ones until the faults are over. Its last records reach every partition
// after the faults, so that a program which has stopped reading cannot pass.
func (s *story) feed(ctx context.Context) error {
	began, steps := time.Now(), min(s.search.Records, int(burstTime/tick))
	for step := range steps {
		s.produce(s.search.Records*(step+1)/steps - s.maker.made)
		if _, err := s.wait(ctx, tick); err != nil {
			return err
		}
	}
	trickled, duringFaults, last := 0, 0, time.Now()
	for {
		waiting, inForce := s.faults.Outstanding()
		expects := s.expectsMore(waiting, time.Since(began))
		if !expects && inForce == 0 {
			break
		}
		if time.Since(last) >= trickle && trickled < maxTrickled && (expects || duringFaults < s.maker.keys()) {
			s.produce(1)
			trickled, duringFaults, last = trickled+1, duringFaults+min(1, inForce), time.Now()
		}
		s.resetIdle()
		if _, err := s.wait(ctx, tick); err != nil {
			return err
		}
	}
	s.faults.EndFaults()
	s.result.profile.feedTime = time.Since(began)
	s.produce(s.maker.keys())
	s.resetIdle()
	flush, cancel := context.WithTimeoutCause(ctx, realStall, errors.New("the cluster does not accept the search's records; check --config"))
	defer cancel()
	if s.client.Flush(flush) != nil {
		return context.Cause(flush)
	}
	s.lastTick = time.Now()
	return nil
}

// expectsMore reports whether the run should go on feeding, for its survey or for faults that wait for their triggers.
func (s *story) expectsMore(waiting int, fed time.Duration) bool {
	if s.profile != nil {
		var latest time.Duration
		for _, f := range s.faults.Outcome().Schedule.Faults {
			latest = max(latest, f.At)
		}
		return waiting > 0 && (fed < s.profile.feedTime+maxSurveyTime/2 || time.Since(s.began) < latest+tick)
	}
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	return fed < minSurveyTime || s.traffic.commits < 2 && fed < maxSurveyTime
}

func (s *story) produce(n int) {
	for range n {
		f := &recordHistory{Record: s.maker.next()}
		record := &kgo.Record{Topic: s.search.Input, Partition: f.Partition, Value: []byte(f.Value)}
		if f.Key != "" {
			record.Key = []byte(f.Key)
		}
		s.traffic.mu.Lock()
		s.traffic.records = append(s.traffic.records, f)
		s.traffic.mu.Unlock()
		s.result.records++
		s.client.Produce(s.life, record, func(stored *kgo.Record, err error) {
			if err != nil {
				s.abort(fmt.Errorf("cannot write record %d to %s: %w", f.Number, stored.Topic, err))
				return
			}
			s.traffic.mu.Lock()
			defer s.traffic.mu.Unlock()
			f.Offset = stored.Offset // it differs from the planned one if the program writes to its input
		})
	}
}

func (s *story) records() (records []Record) {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	for _, f := range s.traffic.records {
		records = append(records, f.Record)
	}
	return records
}

// awaitEnd waits until the results are complete, or no further one can be expected.
func (s *story) awaitEnd(ctx context.Context) error {
	records, pause := s.records(), tick
	for {
		v, err := s.wait(ctx, pause)
		if err != nil {
			return err
		}
		snapshot, began := s.cluster.Snapshot(), time.Now()
		results, _ := s.countResults(ctx)        // checkResults reports an error that persists
		pause = max(2*tick, 2*time.Since(began)) // a slow check must leave time for the program
		p, reached := s.position(v, snapshot)
		p.complete, p.hasLast = len(results.missing(records)) == 0, results.hasLast(records)
		p.abandoned = s.hasAbandoned(results.missing(records))
		if now := [2]int64{int64(results.progress()), reached}; now[0] > s.progress[0] || now[1] > s.progress[1] {
			if now[0] > s.progress[0] {
				s.result.profile.longestWait = max(s.result.profile.longestWait, s.idle)
			}
			s.progress = [2]int64{max(now[0], s.progress[0]), max(now[1], s.progress[1])}
			s.resetIdle()
		}
		p.idle, s.result.profile.commits = s.idle, p.commits
		switch s.limits().decide(p, s.search.Expect) {
		case checkResults:
			return nil
		case flushOrStall:
			s.stallCause = s.causeOfStall(v)
			return nil
		case reportStall:
			return errStall
		case goOn:
		}
	}
}

// hasAbandoned reports whether the program regards one of the records as done.
func (s *story) hasAbandoned(records []Record) bool {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	return slices.ContainsFunc(records, func(r Record) bool {
		f := s.traffic.records[r.Number-1]
		return f.committed && !f.committedInTransaction || !f.inTransaction && (f.write == acknowledged || f.writes > 0 && f.acks == 0)
	})
}

// position returns what the cluster and the traffic show of the program's position, and a number that grows with it.
func (s *story) position(v view, snapshot brokersim.Snapshot) (p position, reached int64) {
	quiet := s.limits().quiet
	s.traffic.mu.Lock()
	writing := time.Since(s.traffic.lastWrite) < quiet/3
	p.commits = s.traffic.commits > 0 || s.profile != nil && s.profile.commits
	s.traffic.mu.Unlock()
	p.batches = s.profile != nil && s.profile.lateResults && !s.realTimeouts
	p.settled = !writing && s.results.hasRead(snapshot, func(p brokersim.PartitionState) int64 { return p.HighWatermark })
	p.consuming, p.fetched = v.joined > 0, true

	ends := map[brokersim.TopicPartition]int64{}
	for _, r := range s.records() {
		ends[brokersim.TopicPartition{Topic: s.search.Input, Partition: r.Partition}] = r.Offset + 1
	}
	for tp, end := range ends {
		p.fetched, reached = p.fetched && v.positions[tp.Partition] >= end, reached+min(end, v.positions[tp.Partition])
	}
	for _, g := range snapshot.Groups {
		committed := !g.Pending
		for tp, end := range ends {
			offset := g.Offsets[tp]
			if share, ok := snapshot.SharePartition(g.ID, tp.Topic, tp.Partition); ok && !share.Pending {
				offset = share.Start
			}
			committed, reached = committed && offset >= end, reached+min(end, offset)
		}
		p.committed = p.committed || committed
	}
	return p, reached
}

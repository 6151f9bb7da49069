package external

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// checkResults gives the verdict. Unless the results are final already, it first lets the program end, because the program
// may write results then.
func (s *story) checkResults(ctx context.Context) error {
	records := s.records()
	for _, in := range s.instances {
		if p := in.current.Load(); p != nil && s.profile == nil {
			c := costOf(p.marker)
			s.result.profile.cost = cost{s.result.profile.cost.cpu + c.cpu, s.result.profile.cost.memory + c.memory}
		}
	}
	results, err := s.countResults(ctx)
	missing := len(results.missing(records))
	if err != nil || missing > 0 || s.search.Expect == Once {
		if results, err = s.stopAndCount(ctx); err != nil {
			return err
		}
	}
	s.result.profile.lateResults = len(results.missing(records)) < missing
	_, compared := results.early(records)
	s.result.profile.comparable, s.result.profile.unchecked = compared > 0, s.uncheckedTopics()

	kind, affected := results.check(records, s.search.Expect)
	if kind == "" {
		return nil
	}
	if err := s.checkOtherInstances(ctx, results.missing(records)); err != nil {
		return err
	}
	if kind == lost && s.stallCause != "" && !s.hasAbandoned(affected) {
		return errStall
	}
	if s.profile == nil && len(affected) == len(records) && kind == lost {
		return s.noResults()
	}
	s.traffic.mu.Lock()
	first := *s.traffic.records[affected[0].Number-1]
	c := circumstances{outputs: s.search.outputs, transactions: s.traffic.transactionTimeout > 0}
	s.traffic.mu.Unlock()
	if c.usualTopics = s.result.profile.unchecked; s.profile != nil {
		c.usualTopics, c.lateResults = s.profile.unchecked, s.profile.lateResults
	}
	injected := s.faults.Outcome().Injected()
	c.faults, c.onlySIGTERM = len(injected) > 0, len(injected) == 1 && injected[0].Kind == "restart"
	kind, cause := explain(kind, first, c)
	s.report(&Finding{Kind: kind, Cause: cause, Records: affected, Message: describe(kind, affected, len(records), s.search.Input, s.search.outputs)})
	return nil
}

func (s *story) stopAndCount(ctx context.Context) (results tally, err error) {
	s.ending.Store(true)
	stopping, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	var processes []*process
	for _, in := range s.instances {
		if p := s.processOf(in.name); p != nil {
			p.terminate()
			processes = append(processes, p)
		}
	}
	for _, p := range processes {
		p.awaitTermination(stopping)
		p.kill()
	}
	stable := func(p brokersim.PartitionState) int64 { return p.LastStable }
	for deadline := time.Now().Add(realStall); ; {
		if clock.Sleep(ctx, tick) != nil {
			return results, context.Cause(ctx)
		}
		if s.results.hasRead(s.cluster.Snapshot(), stable) {
			break
		}
		if time.Now().After(deadline) {
			return results, fmt.Errorf("cannot read %v to its end; check --config", s.search.outputs)
		}
	}
	const attempts = 3
	for range attempts {
		if results, err = s.countResults(ctx); err == nil || clock.Sleep(ctx, 5*tick) != nil {
			break
		}
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return results, err
}

func (s *story) report(f *Finding) {
	f.lastEvent, s.result.finding = s.cluster.Snapshot().Seq, f
}

// uncheckedTopics returns the topics to which the program has written tokens, and which are no outputs, as values of --out.
func (s *story) uncheckedTopics() (places []string) {
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	for _, topic := range slices.Sorted(maps.Keys(s.traffic.written)) {
		if !slices.Contains(s.search.outputs.topics, topic) && topic != s.search.Input {
			places = append(places, "topic:"+topic)
		}
	}
	return places
}

// noResults returns the error for a run without faults in which no record has a result.
func (s *story) noResults() error {
	topics := s.uncheckedTopics()
	s.traffic.mu.Lock()
	defer s.traffic.mu.Unlock()
	s.results.mu.Lock()
	defer s.results.mu.Unlock()
	elsewhere := append(slices.Sorted(maps.Keys(s.results.ignored)), topics...)
	remedy := fmt.Sprintf("Check that the program accepts a record such as %.200s (--record and --key change it), "+
		"and that it writes the token and flushes its output; --quiet and --stall give it more time", s.traffic.records[0].Value)
	if len(elsewhere) > 0 {
		remedy = fmt.Sprintf("Tokens have appeared in %s; if those are results, name the place with --out", strings.Join(elsewhere, " and "))
	}
	return fmt.Errorf("in the run without faults, none of the %d records has a result in %v. %s", len(s.traffic.records), s.search.outputs, remedy)
}

package lessons

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// A State is what a picture draws. assets/picture.js has the same types.
type State struct {
	// The controller's decisions and the topic's configs, for partition 0.
	Leader    int32   `json:"leader"` // -1: none
	Epoch     int32   `json:"epoch"`
	ISR       []int32 `json:"isr"`
	LastInISR []int32 `json:"lastInISR"` // the eligible leader replicas
	MinISR    int     `json:"minISR"`
	Unclean   bool    `json:"unclean"`

	Replicas  []Replica `json:"replicas"`  // of partition 0
	Committed string    `json:"committed"` // the records that are or have been below a leader's high watermark
	Writes    []Write   `json:"writes"`
	Read      *string   `json:"read"` // nil: the consumer has not asked since the last write

	Partitions []Partition `json:"partitions,omitempty"` // only in a cluster for a consumer group
	Members    []Member    `json:"members,omitempty"`
}

// A Replica is a broker and what it believes about partition 0.
type Replica struct {
	Broker        int32             `json:"broker"`
	Process       brokersim.Process `json:"process"`
	Fenced        bool              `json:"-"`
	Leads         bool              `json:"leads"`
	Epoch         int32             `json:"epoch"`
	HighWatermark int64             `json:"highWatermark"` // 0 unless it leads
	Log           []Cell            `json:"log"`
	Truncated     string            `json:"truncated"` // the records that truncation has removed from its log
	Blocked       bool              `json:"blocked"`
	Isolated      bool              `json:"isolated"`
}

// A Cell is a record in a log. Its index is its offset.
type Cell struct {
	Record string `json:"record"`
	Epoch  int32  `json:"epoch"`
}

// A Partition is a leader's log and the group's position in it.
type Partition struct {
	Log       []Cell `json:"log"`
	Owner     string `json:"owner"`
	Committed int64  `json:"committed"` // -1: none
}

// A Member is a consumer of the group.
type Member struct {
	Name      string `json:"name"`
	Crashed   bool   `json:"crashed"`
	InGroup   bool   `json:"inGroup"`
	Holds     string `json:"holds"`
	Processed string `json:"processed"`
}

// capture returns the current state. Its parts are read one after another, so a single reading could combine parts
// that never existed together. It therefore reads until two readings in a row are equal. A reading can
// also fail for a moment, while a broker starts, becomes the leader or truncates its log.
func (s *stage) capture(ctx context.Context) (State, error) {
	for {
		before, err := s.readState()
		now, again := s.readState()
		if err = cmp.Or(err, again); err == nil && reflect.DeepEqual(before, now) {
			for _, r := range now.Replicas {
				s.everHad[r.Broker] = r.Truncated + letters(r.Log)
			}
			s.committed = now.Committed
			return now, nil
		}
		if clock.Sleep(ctx, pollInterval) != nil {
			return State{}, cmp.Or(err, errors.New("the cluster's state keeps changing"))
		}
	}
}

func (s *stage) readState() (State, error) {
	writes, snapshot := s.sent(), s.cluster.Snapshot()
	p, _ := snapshot.Partition(topic, 0)
	if p.Unannounced { // a producer that tries only once would not find the leader
		return State{}, errors.New("the new leader is not in its broker's Metadata responses yet")
	}
	state := State{
		Leader: p.Leader, Epoch: p.LeaderEpoch, ISR: append([]int32{}, p.ISR...), MinISR: p.MinISR, Unclean: s.setup.unclean,
		LastInISR: append([]int32{}, p.ELR...), Committed: s.committed, Writes: writes, Read: s.read,
	}
	slices.Sort(state.ISR)
	for _, id := range slices.Sorted(slices.Values(p.Assigned)) {
		b, _ := snapshot.Broker(id)
		r := Replica{
			Broker: id, Process: b.Process, Fenced: b.Registration != brokersim.Unfenced,
			Log: append([]Cell{}, s.lastLogs[id]...), Blocked: s.blocked[id], Isolated: s.isolated[id],
		}
		if own, running := p.Replica(id); running {
			var err error
			if r.Log, err = s.readLog(0, own); err != nil {
				return State{}, err
			}
			if r.Leads, r.Epoch = own.Leads, own.LeaderEpoch; r.Leads {
				r.HighWatermark, state.Committed = own.HW, addCommitted(state.Committed, r.Log, own.HW)
			}
		}
		for _, record := range s.everHad[id] {
			if !strings.ContainsRune(letters(r.Log), record) {
				r.Truncated += string(record)
			}
		}
		state.Replicas = append(state.Replicas, r)
	}
	if s.setup.partitions > 0 {
		return state, s.addGroup(&state, snapshot)
	}
	if leader := state.replica(state.Leader); leader.Leads {
		for i, w := range writes {
			writes[i].Lost = w.Result == acknowledged && !strings.Contains(letters(leader.Log), w.Record)
		}
	}
	return state, nil
}

func (s *stage) addGroup(state *State, snapshot brokersim.Snapshot) error {
	g, _ := snapshot.Group(group)
	for i := range int32(s.setup.partitions) {
		p, _ := snapshot.Partition(topic, i)
		leader, _ := p.Replica(p.Leader)
		log, err := s.readLog(i, leader)
		if err != nil {
			return err
		}
		committed, ok := g.Offsets[brokersim.TopicPartition{Topic: topic, Partition: i}]
		if !ok {
			committed = -1
		}
		owner, _ := g.Owner(topic, i)
		state.Partitions = append(state.Partitions, Partition{log, owner.ClientID, committed})
	}
	for _, m := range s.members {
		inGroup := slices.ContainsFunc(g.Members, func(other brokersim.GroupMember) bool { return other.ClientID == m.name })
		state.Members = append(state.Members, Member{m.name, m.crashed, inGroup, m.holds, m.processed})
	}
	return nil
}

// addCommitted adds the records below a leader's high watermark to those that are known to be committed.
func addCommitted(known string, log []Cell, highWatermark int64) string {
	all := sortLetters(known + letters(log[:min(int(highWatermark), len(log))]))
	return string(slices.Compact([]byte(all)))
}

// readLog reads a replica's log from its broker's disk.
func (s *stage) readLog(partition int32, r brokersim.ReplicaState) ([]Cell, error) {
	log := []Cell{}
	if r.LEO == 0 {
		return log, nil
	}
	batches, err := s.cluster.Broker(r.Broker).Batches(topic, partition, 0, r.LEO)
	for _, b := range batches {
		n := b.Bytes - batchOverhead
		if n < 1 || n > maxRecords || b.LastOffset != int64(len(log)) {
			return nil, fmt.Errorf("broker %d has a batch of %d bytes at offset %d, which no lesson has written", r.Broker, b.Bytes, b.BaseOffset)
		}
		log = append(log, Cell{string(rune('A' + n - 1)), b.LeaderEpoch})
	}
	return log, err
}

// replica returns the zero value for a broker without a replica.
func (s State) replica(broker int32) Replica {
	for _, r := range s.Replicas {
		if r.Broker == broker {
			return r
		}
	}
	return Replica{}
}

func letters(log []Cell) (all string) {
	for _, c := range log {
		all += c.Record
	}
	return all
}

package lessons

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim"
)

// A Cell is a record in a log.
type Cell struct {
	Record    string `json:"record"`
	Epoch     int32  `json:"epoch"`
	Committed bool   `json:"committed"`       // it is or has been below a leader's high watermark
	Stamp     *Stamp `json:"stamp,omitempty"` // only from an idempotent producer

	position position
}

// A position identifies one append by a leader. A record that was sent twice has two positions, and one may be committed
// while the other is not.
type position struct {
	partition, epoch int32
	offset           int64
}

type replicaID struct{ broker, partition int32 }

// A logHistory keeps the parts of the logs that cannot be read from the cluster: those of stopped brokers, and truncated ones.
type logHistory struct {
	latest    map[replicaID][]Cell // the log of a broker that is down cannot be read
	truncated map[replicaID]string
	committed map[position]string // the records by their positions
}

func newLogHistory() logHistory {
	return logHistory{map[replicaID][]Cell{}, map[replicaID]string{}, map[position]string{}}
}

func (h logHistory) add(partition int32, r brokersim.ReplicaState, log []Cell) {
	id := replicaID{r.Broker, partition}
	for offset, old := range h.latest[id] {
		if offset >= len(log) || log[offset].position != old.position {
			h.truncated[id] += old.Record
		}
	}
	h.latest[id] = log
	for _, c := range log {
		if r.Leads && c.position.offset < r.HW {
			h.committed[c.position] = c.Record
		}
	}
}

// log returns a copy of a replica's latest log, with the committed records marked.
func (h logHistory) log(id replicaID) []Cell {
	log := append([]Cell{}, h.latest[id]...)
	for i := range log {
		_, log[i].Committed = h.committed[log[i].position]
	}
	return log
}

// committedRecords returns the records that are committed at one position or more.
func (h logHistory) committedRecords() string {
	all := ""
	for _, record := range h.committed {
		all += record
	}
	return string(slices.Compact([]byte(sortLetters(all))))
}

// readLogs adds the logs of a partition's running replicas to the history.
func (s *stage) readLogs(p brokersim.PartitionState) error {
	for _, r := range p.Replicas {
		log, err := s.readLog(p.Partition, r)
		if err != nil {
			return err
		}
		s.logs.add(p.Partition, r, log)
	}
	return nil
}

// readLog reads a replica's log from its broker's disk.
func (s *stage) readLog(partition int32, r brokersim.ReplicaState) (log []Cell, err error) {
	if r.LEO == 0 {
		return nil, nil
	}
	batches, err := s.cluster.Broker(r.Broker).Batches(topic, partition, 0, r.LEO)
	for _, b := range batches {
		record, ok := recordOfSize(b.Bytes)
		if !ok || b.LastOffset != int64(len(log)) {
			return nil, fmt.Errorf("broker %d has a batch of %d bytes at offset %d, which no lesson has written", r.Broker, b.Bytes, b.BaseOffset)
		}
		log = append(log, Cell{
			Record: record, Epoch: b.LeaderEpoch, Stamp: s.stampOf(record, b.ProducerID),
			position: position{partition, b.LeaderEpoch, b.BaseOffset},
		})
	}
	return log, err
}

func letters(log []Cell) (all string) {
	for _, c := range log {
		all += c.Record
	}
	return all
}

package shards

import (
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

const (
	// loadBytes is how many bytes of the log are read at once.
	loadBytes = 1 << 20
	// loadRetry is the pause before another attempt to read a log.
	loadRetry = time.Second
)

// load reads the committed records and then marks the shard as loaded. It returns false if the
// leadership ends first.
//
// First it writes a record in its own leader epoch. Once that record is committed, every in-sync
// replica has truncated the records of former leaders that are not in this leader's log. So a write
// that a former leader never acknowledged cannot reappear later.
func (s *Shard[T, R]) load() bool {
	for {
		err := s.tryLoad()
		if err == nil {
			close(s.loaded)
			return true
		}
		if errors.Is(err, metadata.ErrNotLeaderOrFollower) || s.Context.Err() != nil {
			return false // the next leadership has another shard
		}
		s.cfg.Logger.Warn("a log cannot be loaded", "topic", s.cfg.Topic, "partition", s.Partition, "error", err)
		if clock.Sleep(s.Context, loadRetry) != nil {
			return false
		}
	}
}

func (s *Shard[T, R]) tryLoad() error {
	end, err := s.commitNoOp()
	if err != nil {
		return err
	}
	s.epochBegun()
	table, err := s.read(end)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table = table
	return nil
}

// commitNoOp writes the no-op record, and returns the offset after it once it is committed. The first leader has no
// predecessor, so with Strict it leaves the log empty, as in Kafka.
func (s *Shard[T, R]) commitNoOp() (end int64, _ error) {
	if s.cfg.Config().Strict && s.Epoch == 0 && s.Replica.Log().LogEndOffset() == 0 {
		return 0, nil
	}
	now := time.Now()
	noOp := record.BatchOf([]record.KeyValue{{Key: s.format.NoOp}}, now.UnixMilli())
	first, err := s.Replica.AppendAnySize(s.Context, s.Epoch, noOp, 1, now)
	if err != nil {
		return 0, err
	}
	if err := s.Replica.AwaitSynced(first); err != nil {
		return 0, err
	}
	end = first.LastOffset + 1
	if !guard.NoOpFirst.Holds() {
		end = s.Replica.HighWatermark()
	}
	return end, s.Replica.AwaitPassed(s.Context, s.Epoch, end)
}

// read returns the table of the records below the offset end.
func (s *Shard[T, R]) read(end int64) (*T, error) {
	table := new(T)
	var buf []byte
	for at := s.Replica.Log().LogStartOffset(); at < end; {
		if err := s.cfg.Gate.Pass(); err != nil {
			return nil, err
		}
		res := s.Replica.Read(buf[:0], replication.ReadRequest{
			Offset: at, MaxBytes: loadBytes, AtLeastOne: true,
			CurrentLeaderEpoch: s.Epoch, LastFetchedEpoch: -1, Follower: replication.Consumer,
		}, time.Now())
		if res.Err != nil {
			return nil, res.Err
		}
		next := at
		for b := range record.Batches(res.Records) {
			if err := s.replay(table, b); err != nil {
				return nil, err
			}
			next = b.NextOffset()
		}
		if next == at {
			return nil, fmt.Errorf("%w: no records from offset %d on", metadata.ErrCorruptMessage, at)
		}
		buf, at = res.Records, next
	}
	return table, nil
}

func (s *Shard[T, R]) replay(table *T, b record.Batch) error {
	if m, ok := b.Marker(); ok && s.format.End != nil {
		s.format.End(table, m, b.BaseOffset())
	}
	producer := metadata.NoProducer
	if b.Transactional() {
		producer = b.Producer()
	}
	for kv, err := range record.KeyValues(b) {
		if err != nil {
			return err
		}
		r, ok, err := s.format.Decode(kv)
		if err != nil {
			s.cfg.Logger.Warn("skipping a record that cannot be decoded", "topic", s.cfg.Topic, "partition", s.Partition, "offset", kv.Offset, "error", err)
		}
		if ok {
			s.format.apply(table, r, kv.Offset, producer)
		}
	}
	return nil
}

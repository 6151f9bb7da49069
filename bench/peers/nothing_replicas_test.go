package peers

import (
	"bytes"
	"hash/crc32"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/bench/internal/bare"
	"github.com/brokersim/brokersim/partition/record"
)

// A replication starts the simulated followers for one connection to a noopServer. forward returns once each
// follower has a copy of the produce request.
type replication func(join *sync.WaitGroup) (forward func(frame []byte), stop func())

func unreplicated(*sync.WaitGroup) (forward func([]byte), stop func()) {
	return func([]byte) {}, func() {}
}

// withChecksums keeps a copy of each request, and computes the checksum of the request once and of the copy twice.
func withChecksums(tb testing.TB) replication {
	return func(*sync.WaitGroup) (func([]byte), func()) {
		var kept [][]byte
		return func(frame []byte) {
			sum, copied := record.Batch(frame).Checksum(), bytes.Clone(frame)
			kept = append(kept, copied)
			for range 2 {
				if record.Batch(copied).Checksum() != sum {
					tb.Error("the copy has other bytes")
				}
			}
		}, func() {}
	}
}

// twoFollowers runs follow in two goroutines. Each receives frames until the channel is closed, and signals copied
// after each frame.
func twoFollowers(join *sync.WaitGroup, follow func(frames <-chan []byte, copied chan<- struct{})) (forward func([]byte), stop func()) {
	first, second, copied := make(chan []byte), make(chan []byte), make(chan struct{}, 2)
	join.Go(func() { follow(first, copied) })
	join.Go(func() { follow(second, copied) })
	return func(frame []byte) {
		first <- frame
		second <- frame
		<-copied
		<-copied
	}, func() { close(first); close(second) }
}

// viaChannels replicates through channels. If disk names a directory, the leader and both followers write files in it.
func viaChannels(disk string) replication {
	return func(join *sync.WaitGroup) (func([]byte), func()) {
		forward, stop := twoFollowers(join, func(frames <-chan []byte, copied chan<- struct{}) {
			store, done := newStore(disk)
			defer done()
			for frame := range frames {
				store(frame)
				copied <- struct{}{}
			}
		})
		if disk == "" {
			return forward, stop
		}
		store, done := newStore(disk)
		return func(frame []byte) { store(frame); forward(frame) }, func() { stop(); done() }
	}
}

// newStore returns the function with which a replica stores a request: it copies it, or writes it to a file in disk.
func newStore(disk string) (store func(frame []byte), done func()) {
	if disk == "" {
		var held []byte
		return func(frame []byte) { held = append(held[:0], frame...) }, func() {}
	}
	file, err := os.CreateTemp(disk, "replica")
	if err != nil {
		panic(err)
	}
	store = func(frame []byte) {
		if _, err := file.Write(frame); err != nil {
			panic(err)
		}
	}
	return store, func() { file.Close() }
}

// viaFetch replicates with Fetch requests. Each waits for a frame, and the next request confirms its arrival.
func viaFetch(tb testing.TB) replication {
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	return func(join *sync.WaitGroup) (func([]byte), func()) {
		var sum uint32 // of the newest frame
		forward, stop := twoFollowers(join, func(frames <-chan []byte, copied chan<- struct{}) {
			follower, leader := bare.Connect(tb)
			join.Go(func() { serveFetches(leader, frames, copied) })
			asked := []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}
			req := &kmsg.FetchRequest{Version: 18, Topics: []kmsg.FetchRequestTopic{{Partitions: asked}}}
			for resp := req.ResponseKind().(*kmsg.FetchResponse); follower.RoundTrip(req, resp) == nil; asked[0].FetchOffset++ {
				if crc32.Checksum(resp.Topics[0].Partitions[0].RecordBatches, castagnoli) != sum {
					tb.Error("a follower has fetched other bytes")
				}
			}
			follower.Close()
		})
		return func(frame []byte) { sum = crc32.Checksum(frame, castagnoli); forward(frame) }, stop
	}
}

func serveFetches(leader *bare.End, frames <-chan []byte, copied chan<- struct{}) {
	timer, partitions := time.NewTimer(0), []kmsg.FetchResponseTopicPartition{kmsg.NewFetchResponseTopicPartition()}
	topics := []kmsg.FetchResponseTopic{{Partitions: partitions}}
	leader.Serve(func(req kmsg.Request, resp kmsg.Response) {
		if req.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset > 0 {
			copied <- struct{}{}
		}
		if partitions[0].RecordBatches = bare.Await(frames, timer, time.Hour); partitions[0].RecordBatches == nil {
			leader.Close()
		}
		resp.(*kmsg.FetchResponse).Topics = topics
	})
}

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

// A replication starts the followers of one connection to nothing. tell returns when each of them has a
// copy of a produce request.
type replication func(join *sync.WaitGroup) (tell func(frame []byte), stop func())

func unreplicated(*sync.WaitGroup) (tell func([]byte), stop func()) {
	return func([]byte) {}, func() {}
}

// checked keeps a copy of each request, and computes the checksum of the request once and that of the copy twice.
func checked(tb testing.TB) replication {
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

// twoFollowers runs follow twice. Each takes frames from news until that is closed, and says when it has one.
func twoFollowers(join *sync.WaitGroup, follow func(news <-chan []byte, copied chan<- struct{})) (tell func([]byte), stop func()) {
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

// told replicates through channels. If there is a disk, all three write to it.
func told(disk string) replication {
	return func(join *sync.WaitGroup) (func([]byte), func()) {
		tell, stop := twoFollowers(join, func(news <-chan []byte, copied chan<- struct{}) {
			keep, done := keeper(disk)
			defer done()
			for frame := range news {
				keep(frame)
				copied <- struct{}{}
			}
		})
		if disk == "" {
			return tell, stop
		}
		keep, done := keeper(disk)
		return func(frame []byte) { keep(frame); tell(frame) }, func() { stop(); done() }
	}
}

// keeper returns what a replica does with a request: it copies it, or writes it to a file.
func keeper(disk string) (keep func(frame []byte), done func()) {
	if disk == "" {
		var held []byte
		return func(frame []byte) { held = append(held[:0], frame...) }, func() {}
	}
	file, err := os.CreateTemp(disk, "replica")
	if err != nil {
		panic(err)
	}
	keep = func(frame []byte) {
		if _, err := file.Write(frame); err != nil {
			panic(err)
		}
	}
	return keep, func() { file.Close() }
}

// fetched replicates by Fetch: a request waits for news, and the next one says that they have arrived.
func fetched(tb testing.TB) replication {
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	return func(join *sync.WaitGroup) (func([]byte), func()) {
		var sum uint32 // of the newest frame
		tell, stop := twoFollowers(join, func(news <-chan []byte, copied chan<- struct{}) {
			follower, leader := bare.Connect(tb)
			join.Go(func() { answerFetches(leader, news, copied) })
			asked := []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}
			req := &kmsg.FetchRequest{Version: 18, Topics: []kmsg.FetchRequestTopic{{Partitions: asked}}}
			for resp := req.ResponseKind().(*kmsg.FetchResponse); follower.Ask(req, resp) == nil; asked[0].FetchOffset++ {
				if crc32.Checksum(resp.Topics[0].Partitions[0].RecordBatches, castagnoli) != sum {
					tb.Error("a follower has fetched other bytes")
				}
			}
			follower.Close()
		})
		return func(frame []byte) { sum = crc32.Checksum(frame, castagnoli); tell(frame) }, stop
	}
}

func answerFetches(leader *bare.End, news <-chan []byte, copied chan<- struct{}) {
	timer, answer := time.NewTimer(0), []kmsg.FetchResponseTopicPartition{kmsg.NewFetchResponseTopicPartition()}
	topics := []kmsg.FetchResponseTopic{{Partitions: answer}}
	leader.Serve(func(req kmsg.Request, resp kmsg.Response) {
		if req.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset > 0 {
			copied <- struct{}{}
		}
		if answer[0].RecordBatches = bare.Await(news, timer, time.Hour); answer[0].RecordBatches == nil {
			leader.Close()
		}
		resp.(*kmsg.FetchResponse).Topics = topics
	})
}

package wire

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each acknowledgement waits for a fetch of every follower. Nearly all of these have one shape, which
// is encoded and decoded here, without reflection or allocation. Every other shape is left to kmsg,
// which has the same bytes (FuzzFollowerFetch).
//
//	max wait, min bytes, max bytes, isolation, session id, session epoch
//	topics: id, partitions: index, leader epoch, offset, last epoch, log start, max bytes
//	followerTag, broker id, broker epoch
const (
	followerHead      = 21
	followerTopic     = 18 // without partitions
	followerPartition = 33
	followerState     = 13

	// followerTag says: nothing forgotten, no rack, one tagged field, the replica's state, and its size.
	followerTag = "\x01\x01\x01\x01\x0d"
)

// followerVersion reports whether a version of Fetch has that shape.
func followerVersion(v int16) bool { return v >= 15 && v <= 18 }

// appendFollowerFetch appends the body of req. ok is false if it has another shape.
func appendFollowerFetch(dst []byte, req *kmsg.FetchRequest) (b []byte, ok bool) {
	e := fetchEncoder{b: dst, flexible: true}
	ok = followerVersion(req.Version) && req.ReplicaState.ID >= 0 && len(req.ForgottenTopics) == 0 && req.Rack == "" &&
		req.ClusterID == nil && req.UnknownTags.Len()+req.ReplicaState.UnknownTags.Len() == 0
	e.int32(req.MaxWaitMillis)
	e.int32(req.MinBytes)
	e.int32(req.MaxBytes)
	e.b = append(e.b, byte(req.IsolationLevel))
	e.int32(req.SessionID)
	e.int32(req.SessionEpoch)
	e.length(len(req.Topics))
	for i := 0; i < len(req.Topics) && ok; i++ {
		t := &req.Topics[i]
		ok = t.UnknownTags.Len() == 0
		e.b = append(e.b, t.TopicID[:]...)
		e.length(len(t.Partitions))
		for j := 0; j < len(t.Partitions) && ok; j++ {
			p := &t.Partitions[j]
			ok = p.ReplicaDirectoryID == [16]byte{} && p.HighWatermark == math.MaxInt64 && p.UnknownTags.Len() == 0
			e.int32(p.Partition)
			e.int32(p.CurrentLeaderEpoch)
			e.int64(p.FetchOffset)
			e.int32(p.LastFetchedEpoch)
			e.int64(p.LogStartOffset)
			e.int32(p.PartitionMaxBytes)
			e.noTags()
		}
		e.noTags()
	}
	e.b = append(e.b, followerTag...)
	e.int32(req.ReplicaState.ID)
	e.int64(req.ReplicaState.Epoch)
	e.noTags()
	return e.b, ok
}

// A followerFetch is the memory of one decoded request after the other.
type followerFetch struct {
	request    kmsg.FetchRequest
	partitions []kmsg.FetchRequestTopicPartition // of all topics
}

// decode reads a body into f.request. It returns false if the body has another shape, or none. It counts
// no items: a body of keptBuffer bytes has fewer than maxItems.
func (f *followerFetch) decode(version int16, b []byte) bool {
	state := len(b) - followerState
	tag := state - len(followerTag)
	if !followerVersion(version) || tag < followerHead || string(b[tag:state]) != followerTag || b[len(b)-1] != 0 {
		return false
	}
	f.partitions = f.partitions[:0]
	f.request = kmsg.FetchRequest{
		Version: version, ReplicaID: -1, Topics: f.request.Topics[:0],
		MaxWaitMillis: int32At(b, 0), MinBytes: int32At(b, 4), MaxBytes: int32At(b, 8), IsolationLevel: int8(b[12]),
		SessionID: int32At(b, 13), SessionEpoch: int32At(b, 17),
		ReplicaState: kmsg.FetchRequestReplicaState{ID: int32At(b, state), Epoch: int64At(b, state+4)},
	}
	n, b, ok := listOf(b[followerHead:tag], followerTopic)
	for ; n > 0 && ok; n-- {
		b, ok = f.topic(b)
	}
	return ok && len(b) == 0
}

func (f *followerFetch) topic(b []byte) (rest []byte, ok bool) {
	if len(b) < followerTopic {
		return nil, false
	}
	id, from := [16]byte(b), len(f.partitions)
	n, b, ok := listOf(b[len(id):], followerPartition)
	for ; n > 0 && ok; n-- {
		f.partitions = append(f.partitions, kmsg.FetchRequestTopicPartition{
			Partition: int32At(b, 0), CurrentLeaderEpoch: int32At(b, 4), FetchOffset: int64At(b, 8), LastFetchedEpoch: int32At(b, 16),
			LogStartOffset: int64At(b, 20), PartitionMaxBytes: int32At(b, 28), HighWatermark: math.MaxInt64,
		})
		b, ok = b[followerPartition:], b[followerPartition-1] == 0
	}
	if !ok || len(b) == 0 || b[0] != 0 {
		return nil, false
	}
	f.request.Topics = append(f.request.Topics, kmsg.FetchRequestTopic{TopicID: id, Partitions: slices.Clip(f.partitions[from:])})
	return b[1:], true
}

// listOf reads the length of a list whose items have at least so many bytes. ok is false if it is null,
// or longer than b can hold.
func listOf(b []byte, least int) (n int, rest []byte, ok bool) {
	length, rest, err := uvarint(b)
	return int(length - 1), rest, err == nil && length-1 <= uint32(len(rest)/least)
}

func int32At(b []byte, at int) int32 { return int32(binary.BigEndian.Uint32(b[at:])) }
func int64At(b []byte, at int) int64 { return int64(binary.BigEndian.Uint64(b[at:])) }

package wire

import (
	"context"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// usualFetch returns a follower's, with something in every field that it has.
func usualFetch() *kmsg.FetchRequest {
	req := &kmsg.FetchRequest{Version: 18}
	fill(req)
	req.ClusterID, req.ReplicaID, req.Rack, req.ForgottenTopics = nil, -1, "", nil
	for i, t := range req.Topics {
		req.Topics[i].Topic = ""
		for j := range t.Partitions {
			t.Partitions[j].ReplicaDirectoryID, t.Partitions[j].HighWatermark = [16]byte{}, math.MaxInt64
		}
	}
	return req
}

func TestAFollowersFetchTakesNoMemory(t *testing.T) {
	var f followerFetch
	var body []byte
	req := usualFetch()
	require.Zero(t, testing.AllocsPerRun(10, func() {
		var ok bool
		if body, ok = appendFollowerFetch(body[:0], req); !ok || !f.decode(req.Version, body) {
			t.Error("it is left to kmsg")
		}
	}))
	require.Equal(t, req, &f.request)
}

// Whatever is encoded or decoded without kmsg, kmsg would have done the same.
func FuzzFollowerFetch(f *testing.F) {
	for _, change := range []func(*kmsg.FetchRequest){
		func(r *kmsg.FetchRequest) { r.Version = 14 },
		func(r *kmsg.FetchRequest) { r.Version = 15 },
		func(r *kmsg.FetchRequest) { r.Topics = nil },
		func(r *kmsg.FetchRequest) { r.Topics[0].Partitions = nil },
		func(r *kmsg.FetchRequest) { r.Rack = "a" },
		func(r *kmsg.FetchRequest) { r.ClusterID = new("a") },
		func(r *kmsg.FetchRequest) { r.ReplicaState.Default() },
		func(r *kmsg.FetchRequest) { r.ForgottenTopics = make([]kmsg.FetchRequestForgottenTopic, 1) },
		func(r *kmsg.FetchRequest) { r.UnknownTags.Set(9, nil) },
		func(r *kmsg.FetchRequest) { r.ReplicaState.UnknownTags.Set(9, nil) },
		func(r *kmsg.FetchRequest) { r.Topics[0].UnknownTags.Set(9, nil) },
		func(r *kmsg.FetchRequest) { r.Topics[0].Partitions[0].UnknownTags.Set(9, nil) },
		func(r *kmsg.FetchRequest) { r.Topics[0].Partitions[0].HighWatermark = 1 },
		func(r *kmsg.FetchRequest) { r.Topics[0].Partitions[0].ReplicaDirectoryID[0] = 1 },
	} {
		req := usualFetch()
		change(req)
		f.Add(req.Version, req.AppendTo(nil))
	}
	usual := usualFetch().AppendTo(nil)
	for i := range usual {
		f.Add(int16(18), slices.Concat(usual[:i], usual[i+1:]))
		f.Add(int16(18), slices.Concat(usual[:i], []byte{usual[i] ^ 3}, usual[i+1:]))
	}
	f.Fuzz(func(t *testing.T, version int16, body []byte) {
		theirs, err := decodeBody(Header{Key: kmsg.Fetch.Int16(), Version: version}, body)
		var ours followerFetch
		require.True(t, ours.decode(18, usual)) // of which nothing may be left
		if ours.decode(version, body) {
			require.NoError(t, err)
			require.Equal(t, theirs.AppendTo(nil), ours.request.AppendTo(nil))
		}
		if err != nil {
			return
		}
		if b, ok := appendFollowerFetch(nil, theirs.(*kmsg.FetchRequest)); ok {
			require.Equal(t, theirs.AppendTo(nil), b)
		}
	})
}

func TestARequestThatWaitsKeepsItsMemory(t *testing.T) {
	inBubble(t, ServerConfig{Handler: HandlerFunc(func(_ context.Context, r *Request) Reply {
		return Reply{Later: func() kmsg.Response {
			time.Sleep(time.Second)
			return &kmsg.FetchResponse{SessionID: r.Body.(*kmsg.FetchRequest).Topics[0].Partitions[0].Partition}
		}}
	})}, func(r *rig) {
		nc, req := r.raw(), usualFetch()
		for i := range int32(3) {
			req.Topics[0].Partitions[0].Partition = i
			r.send(nc, i, req)
		}
		for i := range int32(3) {
			resp := &kmsg.FetchResponse{Version: req.Version}
			r.receive(nc, resp)
			require.Equal(t, i, resp.SessionID)
		}
	})
}

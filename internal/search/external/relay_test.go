package external

import (
	"bytes"
	"context"
	"io"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/wire"
)

// fillBrokers gives a message one element in each list, and the address of broker 2 wherever it has a node id and a host.
func fillBrokers(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillBrokers(v.Index(0))
	case v.Kind() == reflect.Struct:
		if id, host := v.FieldByName("NodeID"), v.FieldByName("Host"); id.IsValid() && host.IsValid() {
			id.SetInt(2)
			host.SetString("broker-2")
		}
		for _, field := range v.Fields() {
			if field.CanSet() {
				fillBrokers(field)
			}
		}
	}
}

// A client that learned a broker's own address could not reach it.
func TestRedirect_CoversEveryResponseToAClient(t *testing.T) {
	changed := 0
	for _, key := range []kmsg.Key{kmsg.Produce, kmsg.Fetch, kmsg.Metadata, kmsg.FindCoordinator, kmsg.DescribeCluster, kmsg.ShareFetch, kmsg.ShareAcknowledge, kmsg.JoinGroup} {
		response := key.Response()
		response.SetVersion(response.MaxVersion())
		fillBrokers(reflect.ValueOf(response).Elem())
		if redirect(response, []int32{1, 2, 3}) {
			changed++
		}
		require.NotContains(t, string(response.AppendTo(nil)), "broker-2", key.Name())
	}
	require.Equal(t, 7, changed)
}

func TestReadFrame_RecognizesTLS(t *testing.T) {
	_, err := readFrame(bytes.NewReader([]byte{0x16, 3, 1, 2, 0}))
	require.ErrorIs(t, err, errTLS)
}

func newTraffic() *traffic {
	t := &traffic{
		prefix: testPrefix, input: "orders", outputTopics: []string{"invoices"}, decompressor: franz.Decompressor(),
		topics: map[[16]byte]string{}, asked: map[string]bool{}, written: map[string]bool{},
	}
	for _, r := range makeRecords(4, func(*Options) {}) {
		t.records = append(t.records, &recordHistory{Record: r})
	}
	return t
}

// The relay reads what a program sends before a broker has checked it.
func FuzzRelay(f *testing.F) {
	for _, key := range []kmsg.Key{kmsg.Produce, kmsg.Fetch, kmsg.OffsetCommit, kmsg.JoinGroup, kmsg.ShareFetch, kmsg.Metadata} {
		request, response := key.Request(), key.Response()
		fillBrokers(reflect.ValueOf(request).Elem())
		fillBrokers(reflect.ValueOf(response).Elem())
		f.Add(wire.AppendRequest(nil, wire.Header{Key: key.Int16()}, request), wire.AppendResponse(nil, 0, response))
	}
	f.Fuzz(func(t *testing.T, requests, responses []byte) {
		filter := &responseFilter{source: bytes.NewReader(responses), ports: []int32{1, 2, 3}}
		if frame, err := readFrame(bytes.NewReader(requests)); err == nil {
			if header, request, err := wire.DecodeRequest(frame[4:]); err == nil {
				filter.expect(awaited{header.CorrelationID, request.ResponseKind(), newTraffic().request(newClient(), request, time.Time{})})
			}
		}
		passed, _ := io.ReadAll(filter)
		for r := bytes.NewReader(passed); r.Len() > 0; {
			_, err := readFrame(r)
			require.NoError(t, err, "the program gets only whole responses")
		}
	})
}

func TestTraffic_RecognizesTheKnownStall(t *testing.T) {
	traffic, c, now := newTraffic(), newClient(), time.Now()
	traffic.request(c, &kmsg.ApiVersionsRequest{ClientSoftwareName: "confluent-kafka-python"}, now)
	require.True(t, c.librdkafka)
	traffic.request(c, &kmsg.OffsetFetchRequest{}, now)(&kmsg.OffsetFetchResponse{Groups: []kmsg.OffsetFetchResponseGroup{{ErrorCode: kerr.NotCoordinator.Code}}})
	stalled := func() *knownStall { return c.knownStall(now.Add(time.Minute), time.Minute) }
	require.Equal(t, errOffsetFetchStall, stalled())
	traffic.request(c, &kmsg.OffsetFetchRequest{}, now)
	require.Nil(t, stalled(), "a client that asks again does not have the bug")

	for code, want := range map[int16]*knownStall{0: nil, kerr.NotCoordinator.Code: errSendOffsetsStall} {
		traffic.request(c, &kmsg.AddOffsetsToTxnRequest{}, now)
		require.Equal(t, errSendOffsetsStall, stalled())
		traffic.request(c, &kmsg.TxnOffsetCommitRequest{}, now)(&kmsg.TxnOffsetCommitResponse{Topics: []kmsg.TxnOffsetCommitResponseTopic{{
			Partitions: []kmsg.TxnOffsetCommitResponseTopicPartition{{ErrorCode: code}},
		}}})
		require.Equal(t, want, stalled())
	}
}

func TestTraffic_NamesTheCauseOfALoss(t *testing.T) {
	for want, c := range map[string]struct {
		acks        int16
		commitFirst bool
		code        int16
	}{
		"acks=1":                            {acks: 1},
		"acks=0":                            {acks: 0},
		"before a broker had acknowledged":  {acks: -1, commitFirst: true},
		"rejected the result with INVALID_": {acks: -1, code: kerr.InvalidRecord.Code},
	} {
		traffic, client := newTraffic(), newClient()
		batch := kmsg.RecordBatch{Magic: 2, Records: []byte(token(3))}
		batch.Length = int32(len(batch.AppendTo(nil)) - 12)
		respond := traffic.request(client, &kmsg.ProduceRequest{Acks: c.acks, Topics: []kmsg.ProduceRequestTopic{{
			Topic: "invoices", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}},
		}}}, time.Now())
		commit := &kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 2}}}}}
		if c.commitFirst {
			traffic.request(client, commit, time.Now())
		}
		respond(&kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: "invoices", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: c.code}}}}})
		traffic.request(client, commit, time.Now())
		kind, cause := explain(lost, *traffic.records[2], circumstances{faults: true})
		require.Equal(t, lost, kind)
		require.Contains(t, cause, want)
	}
}

func TestTraffic_NoticesARecordThatALaterStartIgnores(t *testing.T) {
	const ignored = "got the record again, and committed it without trying to write a result"
	for name, c := range map[string]struct {
		firstWrites, secondWrites, secondCrashes bool
		want                                     string
	}{
		"a crash during the write":       {firstWrites: true, want: ignored},
		"a crash before the write":       {want: ignored},
		"the later start writes too":     {firstWrites: true, secondWrites: true, want: "before a broker had acknowledged"},
		"the later start could not work": {secondCrashes: true, want: "before it had sent the result"},
	} {
		traffic, first, second := newTraffic(), newClient(), newClient()
		batch := kmsg.RecordBatch{Magic: 2, Records: []byte(token(1))}
		batch.Length = int32(len(batch.AppendTo(nil)) - 12)
		work := func(process *client, writes bool) {
			traffic.request(process, &kmsg.FetchRequest{}, time.Now())(&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{
				Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: batch.Records}},
			}}})
			if writes {
				traffic.request(process, &kmsg.ProduceRequest{Acks: -1, Topics: []kmsg.ProduceRequestTopic{{
					Topic: "invoices", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}},
				}}}, time.Now())
			}
		}
		work(first, c.firstWrites)
		first.endedEarly.Store(true)
		work(second, c.secondWrites)
		traffic.request(second, &kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}},
		}}}, time.Now())
		second.endedEarly.Store(c.secondCrashes)
		_, cause := explain(lost, *traffic.records[0], circumstances{faults: true, outputs: outputs{topics: []string{"invoices"}}})
		require.Contains(t, cause, c.want, name)
	}
}

func TestTraffic_TellsTheLatestOffsetFromAStoredPosition(t *testing.T) {
	for asksForLatest, want := range map[bool]string{true: "starts at the latest offset", false: "stores its position before"} {
		traffic, c := newTraffic(), newClient()
		traffic.records[0].deliveries = 1
		if asksForLatest {
			request := &kmsg.ListOffsetsRequest{Topics: []kmsg.ListOffsetsRequestTopic{{Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}}}
			traffic.request(c, request, time.Now())(&kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{
				Topic: "orders", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: 2}},
			}}})
		}
		traffic.request(c, &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: 2}}}}}, time.Now())
		_, cause := explain(lost, *traffic.records[0], circumstances{faults: true})
		require.Contains(t, cause, want)
	}
}

func TestExplain_NamesADeadLetterTopic(t *testing.T) {
	record := recordHistory{deliveries: 1, writes: 1, acks: -1, committed: true, otherTopic: "failed"}
	_, cause := explain(lost, record, circumstances{faults: true})
	require.Contains(t, cause, "add --out topic:failed")
	_, cause = explain(lost, record, circumstances{faults: true, usualTopics: []string{"topic:failed"}})
	require.Contains(t, cause, "before a broker had acknowledged")
}

func TestExplain_NamesTheShutdown(t *testing.T) {
	_, cause := explain(lost, recordHistory{deliveries: 1, committed: true}, circumstances{faults: true, onlySIGTERM: true})
	require.Contains(t, cause, "ended after SIGTERM")
}

func TestPool_ReturnsWhatItHasInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pool{size: 2, spacing: time.Millisecond, play: func(ctx context.Context, s explore.Schedule) result {
			select {
			case <-time.After(time.Duration(s.Seed) * time.Second):
			case <-ctx.Done():
			}
			return result{outcome: explore.Outcome{Schedule: s}}
		}}
		var ended []uint64
		began := time.Now()
		rest := p.run(t.Context(), []explore.Schedule{{Seed: 1}, {Seed: 9}, {Seed: 2}, {Seed: 3}}, func(res result) ([]explore.Schedule, bool) {
			ended = append(ended, res.outcome.Schedule.Seed)
			return nil, len(ended) == 2
		})
		require.Equal(t, []uint64{1, 2}, ended)
		require.Equal(t, []explore.Schedule{{Seed: 9}, {Seed: 3}}, rest)
		require.Equal(t, 3*time.Second, time.Since(began))
	})
}

package broker

import (
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// The error response to every request carries the error code, in every version.
func TestErrorResponse_HasCodeInEveryVersion(t *testing.T) {
	for _, api := range served {
		for version := api.low; version <= api.high; version++ {
			req := api.key.Request()
			fillRequest(reflect.ValueOf(req).Elem())
			req.SetVersion(version)
			frame := wire.AppendRequest(nil, wire.Header{CorrelationID: 5}, req)
			resp := req.ResponseKind()
			_, err := wire.DecodeResponse(wire.ErrorResponseFrame(frame[4:], kerr.PolicyViolation.Code), resp)
			require.NoError(t, err, "%s v%d", api.key.Name(), version)
			require.True(t, hasErrorCode(reflect.ValueOf(resp).Elem(), kerr.PolicyViolation.Code), "%s v%d: %+v", api.key.Name(), version, resp)
		}
	}
	require.False(t, hasErrorCode(reflect.ValueOf(kmsg.FetchResponse{}), kerr.PolicyViolation.Code))
}

// fillRequest gives every list in a request one element, and sets every pointer and string.
func fillRequest(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Name != "Version" && f.Name != "UnknownTags" {
				fillRequest(v.Field(i))
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillRequest(v.Index(0))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillRequest(v.Elem())
	case reflect.String:
		v.SetString("x")
	}
}

// hasErrorCode reports whether any ErrorCode field in a response equals code.
func hasErrorCode(v reflect.Value, code int16) bool {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "ErrorCode" && v.Field(i).Int() == int64(code) || hasErrorCode(v.Field(i), code) {
				return true
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if hasErrorCode(v.Index(i), code) {
				return true
			}
		}
	case reflect.Pointer:
		return !v.IsNil() && hasErrorCode(v.Elem(), code)
	}
	return false
}

// An incremental fetch lists only changed partitions. An injected error is still set on every partition of the
// session, the session stays open, and the next response reports that the error has ended.
func TestAnInjectedErrorIsOnEachPartitionOfTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}, {1}})
		f := &fetcher{t: t, client: c.client(1), topic: topic}
		require.Equal(t, []int32{0, 1, 2}, partitionsIn(f.begin(0, 1, 2)))
		require.Empty(t, partitionsIn(f.fetch()))

		req := fetchRequest(13, topic)
		req.SessionID, req.SessionEpoch = f.id, f.epoch
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		frame := wire.AppendRequest(nil, wire.Header{CorrelationID: 5}, req)
		_, err := wire.DecodeResponse(c.brokers[1].ErrorAnswer(frame[4:], metadata.ClientListener, kerr.KafkaStorageError.Code), resp)
		require.NoError(t, err)
		require.Zero(t, resp.ErrorCode)
		require.Equal(t, f.id, resp.SessionID)
		require.Equal(t, []int32{0, 1, 2}, partitionsIn(resp))
		for _, p := range resp.Topics[0].Partitions {
			require.Equal(t, kerr.KafkaStorageError.Code, p.ErrorCode)
		}
		f.epoch++
		require.ElementsMatch(t, []int32{0, 1, 2}, partitionsIn(f.fetch()))
		require.Empty(t, partitionsIn(f.fetch()))
	})
}

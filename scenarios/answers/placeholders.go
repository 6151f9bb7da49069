package answers

import (
	"bytes"
	"context"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// thisEpoch is a placeholder for the last member epoch or generation that the request's member received. A case may add
// or subtract a small number.
const thisEpoch = 1 << 30

const idPlaceholder = "id:"

// idOf returns a placeholder for the id of a topic, whose name must not be longer than 13 bytes.
func idOf(topic string) (id [16]byte) {
	copy(id[:], idPlaceholder+topic)
	return id
}

// A delayed request is sent after a pause, in which a timeout expires that no request can observe without changing it.
type delayed struct {
	kmsg.Request
	pause time.Duration
}

// resolve returns a copy of a group's request without the placeholders thisEpoch and idOf. The original keeps them,
// because it may be sent again.
func (run *runner) resolve(ctx context.Context, req kmsg.Request) (kmsg.Request, error) {
	switch kmsg.Key(req.Key()) {
	case kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.ShareFetch, kmsg.ShareAcknowledge,
		kmsg.Heartbeat, kmsg.SyncGroup, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.TxnOffsetCommit:
	default:
		return req, nil
	}
	resolved := version(req.GetVersion(), kmsg.RequestForKey(req.Key()))
	if err := resolved.ReadFrom(req.AppendTo(nil)); err != nil {
		return nil, err
	}
	return resolved, run.resolveIn(ctx, reflect.ValueOf(resolved).Elem(), "")
}

func (run *runner) resolveIn(ctx context.Context, v reflect.Value, member string) error {
	var parts []reflect.Value
	switch v.Kind() {
	case reflect.Int32:
		if delta := v.Int() - thisEpoch; -100 < delta && delta < 100 {
			v.SetInt(int64(run.epochs[member]) + delta)
		}
	case reflect.Array:
		if name, ok := bytes.CutPrefix(bytes.TrimRight(v.Bytes(), "\x00"), []byte(idPlaceholder)); ok {
			return run.repeat(ctx, askMetadata(false, string(name)), func(resp kmsg.Response) bool {
				v.Set(reflect.ValueOf(resp.(*kmsg.MetadataResponse).Topics[0].TopicID))
				return true
			})
		}
	case reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, v.Index(i))
		}
	case reflect.Struct:
		if id := reflect.Indirect(v.FieldByName("MemberID")); id.IsValid() {
			member = id.String()
		}
		for i := range v.NumField() {
			parts = append(parts, v.Field(i))
		}
	}
	for _, part := range parts {
		if err := run.resolveIn(ctx, part, member); err != nil {
			return err
		}
	}
	return nil
}

// noteEpoch remembers the epoch that a response gives to a member.
func (run *runner) noteEpoch(req kmsg.Request, resp kmsg.Response) {
	var member string
	var epoch int32
	switch r := resp.(type) {
	case *kmsg.JoinGroupResponse:
		member, epoch = r.MemberID, r.Generation
	case *kmsg.ConsumerGroupHeartbeatResponse:
		member, epoch = req.(*kmsg.ConsumerGroupHeartbeatRequest).MemberID, r.MemberEpoch
	case *kmsg.ShareGroupHeartbeatResponse:
		member, epoch = req.(*kmsg.ShareGroupHeartbeatRequest).MemberID, r.MemberEpoch
	}
	if epoch > 0 {
		run.epochs[member] = epoch
	}
}

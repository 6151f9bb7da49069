package external

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// This file makes a run look like a service that has run before: its groups have a position at the start of the input.
// Otherwise every program that starts at the latest offset would skip records after an early crash, and that one finding
// would hide all others.

// A group is a group that the program uses.
type group struct {
	id    string
	share bool
}

// groupOf returns the group that a request joins or asks for, if there is one.
func groupOf(request kmsg.Request) (g group, ok bool) {
	switch q := request.(type) {
	case *kmsg.JoinGroupRequest:
		return group{id: q.Group}, q.ProtocolType == "consumer" && q.Group != ""
	case *kmsg.ConsumerGroupHeartbeatRequest:
		g.id = q.Group
	case *kmsg.ShareGroupHeartbeatRequest:
		g = group{q.GroupID, true}
	case *kmsg.OffsetFetchRequest:
		if g.id = q.Group; len(q.Groups) > 0 {
			g.id = q.Groups[0].Group
		}
	}
	return g, g.id != ""
}

// learnGroup positions a group when the run without faults first sees it, before the program's request is passed on.
func (r *run) learnGroup(ctx context.Context, g group) {
	r.learning.Lock()
	defer r.learning.Unlock()
	if r.groups[g] || len(r.groups) == maxNames {
		return
	}
	r.groups[g] = true
	if err := r.positionGroup(ctx, g); err != nil && ctx.Err() == nil {
		r.abort(err)
	}
}

// positionGroup lets a group start at the first record of the input.
func (r *run) positionGroup(ctx context.Context, g group) (err error) {
	for deadline := time.Now().Add(shortStall); ; {
		if g.share {
			err = r.startShareGroupEarliest(ctx, g.id)
		} else {
			var offsets kadm.Offsets
			for p := range int32(r.search.Partitions) {
				offsets.AddOffset(r.search.Input, p, 0, -1)
			}
			err = kadm.NewClient(r.client).CommitAllOffsets(ctx, g.id, offsets)
		}
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) || clock.Sleep(ctx, tick) != nil {
			return fmt.Errorf("cannot give the group %.200q a position, as if the program had run before; --first-deployment leaves that out: %w", g.id, err)
		}
	}
}

func (r *run) startShareGroupEarliest(ctx context.Context, id string) error {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: id,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")}},
	}}
	response, err := q.RequestWith(ctx, r.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

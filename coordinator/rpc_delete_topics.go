package coordinator

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles DeleteTopics (20), forwarded in an Envelope. Topics are identified by name, or from version 6
// also by id. They are gone from the metadata when the response is sent; brokers delete their replicas when they
// apply the change. The request's timeout is ignored.

func (a *activeCoordinator) deleteTopics(req *kmsg.DeleteTopicsRequest, propose proposer) (kmsg.Response, error) {
	refs, rejected := topicRefs(req)
	cmd := state.DeleteTopics{}
	var disabled error
	if !a.n.cfg.Broker.DeleteTopics {
		disabled = fmt.Errorf("%w: the cluster was started with delete.topic.enable=false", metadata.ErrTopicDeletionDisabled)
	}
	for i, ref := range refs {
		if rejected[i] = cmp.Or(disabled, rejected[i], rejectStateTopic(a.n.Image(), ref)); rejected[i] == nil {
			cmd.Topics = append(cmd.Topics, ref)
		}
	}
	var result state.Result
	if len(cmd.Topics) > 0 {
		var err error
		if result, err = propose(cmd); err != nil {
			return nil, err
		}
	}
	resp := req.ResponseKind().(*kmsg.DeleteTopicsResponse)
	resp.Topics = []kmsg.DeleteTopicsResponseTopic{}
	done := result.Deleted
	for i, ref := range refs {
		d := state.DeletedTopic{TopicRef: ref, Err: rejected[i]}
		if rejected[i] == nil && len(done) > 0 {
			d, done = done[0], done[1:]
		}
		t := kmsg.NewDeleteTopicsResponseTopic()
		t.TopicID, t.ErrorCode, t.ErrorMessage = d.ID, wire.Code(d.Err), wire.Message(d.Err)
		if d.Name != "" || req.Version < 6 { // for an unknown id there is no name
			t.Topic = kmsg.StringPtr(d.Name)
		}
		resp.Topics = append(resp.Topics, t)
	}
	return resp, nil
}

// topicRefs converts the topics of the request. It returns an error for each one that has both a name and an id, or
// neither. A topic that is listed more than once is rejected, and is returned once.
func topicRefs(req *kmsg.DeleteTopicsRequest) (refs []state.TopicRef, rejected []error) {
	place := map[state.TopicRef]int{}
	add := func(name *string, id metadata.UUID) {
		ref, err := state.TopicRef{ID: id}, error(nil)
		if name != nil {
			ref.Name = *name
		}
		if id.IsZero() == (name == nil) {
			err = fmt.Errorf("%w: specify either the topic's name or its id", metadata.ErrInvalidRequest)
		}
		if i, again := place[ref]; again {
			rejected[i] = cmp.Or(rejected[i], fmt.Errorf("%w: a topic is listed more than once", metadata.ErrInvalidRequest))
			return
		}
		place[ref] = len(refs)
		refs, rejected = append(refs, ref), append(rejected, err)
	}
	for _, name := range req.TopicNames {
		add(&name, metadata.UUID{})
	}
	for _, t := range req.Topics {
		add(t.Topic, t.TopicID)
	}
	return refs, rejected
}

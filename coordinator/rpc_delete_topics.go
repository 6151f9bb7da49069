package coordinator

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// DeleteTopics (20), in an Envelope: by name, or from version 6 on also by id. The topics are gone
// from the metadata when the answer is sent; brokers delete their replicas when they hear of it.
// Not supported: the timeout.

func (a *active) deleteTopics(req *kmsg.DeleteTopicsRequest, propose proposer) (kmsg.Response, error) {
	refs, refused := topicRefs(req)
	cmd := state.DeleteTopics{}
	for i, ref := range refs {
		if refused[i] = cmp.Or(refused[i], fixed(a.n.Image(), ref)); refused[i] == nil {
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
		d := state.DeletedTopic{TopicRef: ref, Err: refused[i]}
		if refused[i] == nil && len(done) > 0 {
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

// topicRefs converts the topics of the request and returns an error for each one that contradicts
// itself. A topic that is there more than once is refused, and answered once.
func topicRefs(req *kmsg.DeleteTopicsRequest) (refs []state.TopicRef, refused []error) {
	place := map[state.TopicRef]int{}
	add := func(name *string, id metadata.UUID) {
		ref, err := state.TopicRef{ID: id}, error(nil)
		if name != nil {
			ref.Name = *name
		}
		if id.IsZero() == (name == nil) {
			err = fmt.Errorf("%w: a topic is named by its name or by its id", metadata.ErrInvalidRequest)
		}
		if i, again := place[ref]; again {
			refused[i] = cmp.Or(refused[i], fmt.Errorf("%w: a topic is there more than once", metadata.ErrInvalidRequest))
			return
		}
		place[ref] = len(refs)
		refs, refused = append(refs, ref), append(refused, err)
	}
	for _, name := range req.TopicNames {
		add(&name, metadata.UUID{})
	}
	for _, t := range req.Topics {
		add(t.Topic, t.TopicID)
	}
	return refs, refused
}

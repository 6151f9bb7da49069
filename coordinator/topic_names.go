package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// A partition's directory is named after its topic. On Windows and macOS, some names that Kafka allows cannot have a
// directory of their own, and every broker that was assigned such a partition would fail. So the active coordinator
// rejects these names. All disks of a cluster are in one data directory, so the naming rules of the coordinator's own
// disk also apply to the brokers.
//
// The check is not part of the state machine, because replaying the Raft log must give the same result on every file
// system.

// withStorableNames returns a proposer of CreateTopics commands that rejects the topics whose names the
// disks cannot store, and passes the others to propose.
func (a *activeCoordinator) withStorableNames(propose proposer) proposer {
	rules := vfs.NameRulesOf(a.n.cfg.FS)
	if !rules.IgnoresCase && rules.Reserved == nil {
		return propose
	}
	return func(r state.Request) (state.Result, error) {
		select {
		case a.creating <- struct{}{}:
			defer func() { <-a.creating }()
		case <-a.ctx.Done():
			return state.Result{}, unknownOutcome(a.ctx)
		}
		cmd := r.(state.CreateTopics)
		requested := cmd.Topics
		rejected := unstorableNames(rules, a.n.Image(), requested)
		cmd.Topics = slices.DeleteFunc(slices.Clone(requested), func(t state.NewTopic) bool { return rejected[t.Name] != nil })
		var result state.Result
		if len(cmd.Topics) > 0 {
			var err error
			if result, err = propose(cmd); err != nil {
				return result, err
			}
		}
		result.Created = withRejected(requested, result.Created, rejected)
		return result, nil
	}
}

// unstorableNames returns an error for each requested name that a disk with these rules cannot store, given the
// topics of im and the earlier topics of the request.
func unstorableNames(rules vfs.NameRules, im *metadata.Image, requested []state.NewTopic) map[string]error {
	taken := map[string]string{} // names by key
	for _, name := range []string{metadata.OffsetsTopic, metadata.TransactionsTopic, metadata.ShareStateTopic} {
		taken[rules.Key(name)] = name // the cluster creates them when it first needs them
	}
	for t := range im.Topics() {
		taken[rules.Key(t.Name)] = t.Name
	}
	rejected := map[string]error{}
	for _, t := range requested {
		if metadata.ValidateTopicName(t.Name) != nil || im.TopicByName(t.Name) != nil {
			continue // the state machine rejects it
		}
		switch other := taken[rules.Key(t.Name)]; {
		case other != "" && other != t.Name:
			rejected[t.Name] = fmt.Errorf("%w: %q collides with %q, because the file system of the data directory ignores case: choose another name",
				metadata.ErrInvalidTopic, t.Name, other)
		case rules.Reserved != nil && rules.Reserved(metadata.TopicPartition{Topic: t.Name}.String()):
			device, _, _ := strings.Cut(t.Name, ".")
			rejected[t.Name] = fmt.Errorf("%w: %q cannot have a directory, because Windows reserves %q for a device: choose another name",
				metadata.ErrInvalidTopic, t.Name, device)
		default:
			taken[rules.Key(t.Name)] = t.Name
		}
	}
	return rejected
}

// withRejected returns a result for each requested topic, in order. It matches results by name, because decided may
// be the remembered result of an earlier copy of the request, in which different topics were rejected.
func withRejected(requested []state.NewTopic, decided []state.CreatedTopic, rejected map[string]error) []state.CreatedTopic {
	byName := make(map[string]state.CreatedTopic, len(decided))
	for _, t := range decided {
		byName[t.Name] = t
	}
	all := make([]state.CreatedTopic, len(requested))
	for i, t := range requested {
		result, ok := byName[t.Name]
		if !ok {
			result = state.CreatedTopic{Name: t.Name, Err: rejected[t.Name]}
		}
		if !ok && result.Err == nil {
			result.Err = fmt.Errorf("%w: %q collided with a topic that was deleted since: try again", metadata.ErrInvalidTopic, t.Name)
		}
		all[i] = result
	}
	return all
}

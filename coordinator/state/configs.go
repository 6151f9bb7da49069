package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// RecordOptions records the values that the cluster's options give to the configs on which decisions depend. Each
// active coordinator starts its term with this command. Later entries are decided with these values on every replay,
// whatever the options are at that time. Entries before the first RecordOptions are decided with the configs that
// were passed to New or Decode.
type RecordOptions struct{ Configs map[string]string }

// AlterConfigs changes the configs of topics, of groups, of brokers, or of all brokers. For each resource all
// changes are made or none; one resource may fail while others succeed.
type AlterConfigs struct {
	Resources    []metadata.ResourceChange
	ValidateOnly bool // return the usual result, but change nothing
	Edition      metadata.ConfigEdition
}

func (c RecordOptions) apply(w *execution) {
	if maps.Equal(c.Configs, w.image.Configs(metadata.OptionsResource)) {
		return
	}
	if _, err := metadata.NewBrokerConfig(c.Configs); err != nil {
		w.result.Err = err
		return
	}
	w.result.Deltas = append(w.result.Deltas, metadata.ResourceConfigured{Resource: metadata.OptionsResource, Configs: c.Configs})
	w.reevaluatePartitions()
}

func (c AlterConfigs) apply(w *execution) {
	seen, affectsPartitions := map[metadata.ConfigResource]bool{}, false
	for _, r := range c.Resources {
		delta, err := c.configDelta(w.image, r)
		if seen[r.ConfigResource] {
			err = fmt.Errorf("%w: the configs of %q are changed twice in one request", metadata.ErrInvalidRequest, r.Name)
		}
		seen[r.ConfigResource] = true
		w.result.Altered = append(w.result.Altered, AlteredConfigs{r.ConfigResource, err})
		if err == nil && delta != nil && !c.ValidateOnly {
			w.result.Deltas = append(w.result.Deltas, delta)
			affectsPartitions = affectsPartitions || r.Type != metadata.GroupScope
		}
	}
	if affectsPartitions {
		w.reevaluatePartitions()
	}
}

// configDelta returns the delta for the change of one resource, or nil if the configs already have these values. As
// in Kafka, invalid configs are reported before an unknown resource.
func (c AlterConfigs) configDelta(im *metadata.Image, r metadata.ResourceChange) (metadata.Delta, error) {
	was, topic, missing := im.Configs(r.ConfigResource), (*metadata.Topic)(nil), error(nil)
	switch {
	case r.Type == metadata.TopicScope:
		if topic = im.TopicByName(r.Name); topic == nil {
			missing = fmt.Errorf("%w: %q", metadata.ErrUnknownTopicOrPartition, r.Name)
		}
	case r.Type == metadata.BrokerScope:
		known := func(b metadata.Broker) bool { return metadata.BrokerResource(b.ID) == r.ConfigResource }
		if r.ConfigResource != metadata.AllBrokers && !slices.ContainsFunc(im.Brokers(), known) {
			missing = fmt.Errorf("%w: broker %q", metadata.ErrBrokerIDNotRegistered, r.Name)
		}
	case r.Type == metadata.GroupScope && c.Edition.HasGroups(): // A group can be configured before it exists.
	default:
		return nil, fmt.Errorf("%w: resources of type %d have no configs here", metadata.ErrInvalidRequest, r.Type)
	}
	configs, err := c.Edition.Alter(r, was)
	switch {
	case err != nil:
		return nil, err
	case missing != nil:
		return nil, missing
	case maps.Equal(was, configs):
		return nil, nil
	case topic != nil:
		return metadata.TopicConfigured{ID: topic.ID, Configs: configs}, nil
	}
	return metadata.ResourceConfigured{Resource: r.ConfigResource, Configs: configs}, nil
}

// reevaluatePartitions decides again on the partitions whose rules the command's config changes have altered.
//
// If min.insync.replicas falls to the size of the ISR, the leader may soon commit records that no replica outside the
// ISR has. So the ELR is cleared in the same command (KAFKA-16540). A partition without a leader, or whose ISR is
// still too small, commits nothing and keeps its ELR, because forgetting which replicas are complete could only lose
// records.
func (e *execution) reevaluatePartitions() {
	after := e.currentImage()
	config := e.config.In(after, metadata.AnyBroker)
	for _, t := range e.reconfiguredTopics(config != e.config) {
		was, now := e.rules(t), e.rulesBy(config, after.TopicByID(t.ID))
		if (was.minInsyncReplicas == now.minInsyncReplicas || !guard.MinISRClearsELR.Holds()) && was.unclean == now.unclean {
			continue
		}
		for i := range t.Partitions {
			e.change(t, int32(i), now, keepISRIntent(e.partition(t, int32(i))))
		}
	}
}

// reconfiguredTopics returns the topics whose configs have changed, sorted by name. If all is set, the defaults have
// changed, and it returns every topic.
func (e *execution) reconfiguredTopics(all bool) (topics []*metadata.Topic) {
	if all {
		return slices.Collect(e.image.Topics())
	}
	for _, d := range e.result.Deltas {
		if c, ok := d.(metadata.TopicConfigured); ok {
			topics = append(topics, e.image.TopicByID(c.ID))
		}
	}
	slices.SortFunc(topics, func(a, b *metadata.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return topics
}

func (c RecordOptions) encode(e *metadata.Encoder) {
	e.Byte(tagRecordOptions)
	e.StringMap(c.Configs)
}

func (c AlterConfigs) encode(e *metadata.Encoder) {
	if c.Edition == 0 {
		e.Byte(tagAlterConfigs)
	} else {
		e.Byte(tagAlterConfigsOfEdition)
		e.Byte(byte(c.Edition))
	}
	e.Len(len(c.Resources))
	for _, r := range c.Resources {
		e.ConfigResource(r.ConfigResource)
		e.Len(len(r.Changes))
		for _, change := range r.Changes {
			e.String(change.Name)
			e.Byte(byte(change.Op))
			e.String(change.Value)
		}
	}
	e.Bool(c.ValidateOnly)
}

func decodeAlterConfigs(d *metadata.Decoder, tag byte) AlterConfigs {
	var edition metadata.ConfigEdition
	if tag == tagAlterConfigsOfEdition {
		edition = metadata.ConfigEdition(d.Byte())
	}
	return AlterConfigs{
		Edition: edition,
		Resources: metadata.DecodeList(d, 3, func(d *metadata.Decoder) metadata.ResourceChange {
			return metadata.ResourceChange{ConfigResource: d.ConfigResource(), Changes: metadata.DecodeList(d, 3, func(d *metadata.Decoder) metadata.ConfigChange {
				return metadata.ConfigChange{Name: d.String(), Op: metadata.ConfigOp(d.Byte()), Value: d.String()}
			})}
		}),
		ValidateOnly: d.Bool(),
	}
}

func (c AlterConfigs) encodeResult(e *metadata.Encoder, r Result) {
	for _, a := range r.Altered {
		encodeError(e, a.Err)
	}
}

func (c AlterConfigs) decodeResult(d *metadata.Decoder) (r Result) {
	for _, change := range c.Resources {
		r.Altered = append(r.Altered, AlteredConfigs{change.ConfigResource, decodeError(d)})
	}
	return r
}

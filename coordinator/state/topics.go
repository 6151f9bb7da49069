package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// MaxClusterPartitions is the maximum total number of partitions in a cluster. The limit exists because that many
// partitions, with three replicas each, need several gigabytes of memory.
const MaxClusterPartitions = 100_000

// metadataTopic is the topic from which brokers fetch the cluster's metadata;
// no client may create a topic of that name.
const metadataTopic = "__cluster_metadata"

// apply creates topics, each independently.
func (c CreateTopics) apply(w *execution) {
	b := newTopicBuilder(w, c)
	for _, t := range c.Topics {
		made, err := b.build(t)
		w.result.Created = append(w.result.Created, createdTopic(t.Name, made, err))
		if errors.Is(err, metadata.ErrTopicAlreadyExists) && !c.ValidateOnly {
			w.migrateOffsetsTopic(t)
		}
		if err != nil {
			continue
		}
		b.reserveTopic(made)
		if !c.ValidateOnly {
			w.result.Deltas = append(w.result.Deltas, metadata.TopicCreated{Topic: made})
		}
	}
}

func createdTopic(name string, made metadata.Topic, err error) CreatedTopic {
	if err != nil {
		return CreatedTopic{Name: name, Err: err}
	}
	return CreatedTopic{
		Name: name, ID: made.ID, Configs: made.Configs,
		Partitions: int32(len(made.Partitions)), ReplicationFactor: int16(len(made.Partitions[0].Replicas)),
	}
}

// topicBuilder builds the topics of one command.
type topicBuilder struct {
	w          *execution
	placer     *placer
	edition    metadata.ConfigEdition
	asked      map[string]int         // how often each name is asked for
	collisions map[string]string      // the names that this command has created, keyed as in index.byCollisionKey
	ids        map[metadata.UUID]bool // ids that this command has taken
	room       int                    // how many partitions this command may still create
	limit      int                    // the maximum number of partitions in the cluster; 0 means no limit
	have       int                    // the number of partitions in the cluster, including those of this command
}

func newTopicBuilder(w *execution, c CreateTopics) *topicBuilder {
	b := &topicBuilder{
		w: w, placer: newPlacer(w.image.Brokers(), c.Seed), edition: c.Edition,
		asked: map[string]int{}, collisions: map[string]string{}, ids: map[metadata.UUID]bool{}, room: metadata.MaxNewPartitions,
		limit: int(c.Limit), have: w.image.PartitionCount(),
	}
	for _, t := range c.Topics {
		b.asked[t.Name]++
	}
	return b
}

func (b *topicBuilder) reserveTopic(t metadata.Topic) {
	b.ids[t.ID] = true
	b.reservePartitions(len(t.Partitions))
	b.collisions[metadata.CollisionKey(t.Name)] = t.Name
}

func (b *topicBuilder) reservePartitions(n int) {
	b.room -= n
	b.have += n
}

// build validates a requested topic, in Kafka's order of checks, and places the replicas.
func (b *topicBuilder) build(t NewTopic) (metadata.Topic, error) {
	if err := b.checkName(t.Name); err != nil {
		return metadata.Topic{}, err
	}
	if t.ID.IsZero() || b.ids[t.ID] || b.w.image.TopicByID(t.ID) != nil {
		return metadata.Topic{}, fmt.Errorf("%w: topic id %v is taken or unset", metadata.ErrInvalidRequest, t.ID)
	}
	if err := cmp.Or(b.edition.Check(metadata.TopicScope, t.Configs), metadata.ValidateTopicConfigs(t.Configs)); err != nil {
		return metadata.Topic{}, err
	}
	place := b.place
	if len(t.Assignment) > 0 {
		place = b.checkAssignment
	}
	replicas, err := place(t)
	if err != nil {
		return metadata.Topic{}, err
	}
	partitions, err := b.partitions(replicas, 0)
	if err != nil {
		return metadata.Topic{}, err
	}
	return metadata.Topic{ID: t.ID, Name: t.Name, Configs: t.Configs, Partitions: partitions}, nil
}

// partitions returns new partitions with these replicas. first is the number of the first one, for error messages.
func (b *topicBuilder) partitions(replicas [][]int32, first int) ([]metadata.Partition, error) {
	made := make([]metadata.Partition, len(replicas))
	for i, r := range replicas {
		isr := filterIDs(r, func(id int32) bool { return b.w.live[id] })
		if len(isr) == 0 {
			return nil, fmt.Errorf("%w: all replicas of partition %d, %v, are fenced or shutting down",
				metadata.ErrInvalidReplicaAssignment, first+i, r)
		}
		made[i] = metadata.Partition{Replicas: r, ISR: isr, Leader: isr[0], LastKnownLeader: metadata.NoLeader}
	}
	return made, nil
}

func (b *topicBuilder) checkName(name string) error {
	if b.asked[name] > 1 {
		return fmt.Errorf("%w: topic %q is asked for %d times in one request", metadata.ErrInvalidRequest, name, b.asked[name])
	}
	if err := metadata.ValidateTopicName(name); err != nil {
		return err
	}
	if name == metadataTopic {
		return fmt.Errorf("%w: %q is reserved for internal use", metadata.ErrInvalidTopic, name)
	}
	if b.w.image.TopicByName(name) != nil {
		return fmt.Errorf("%w: %q", metadata.ErrTopicAlreadyExists, name)
	}
	key := metadata.CollisionKey(name)
	if other := cmp.Or(b.w.index.byCollisionKey[key], b.collisions[key]); other != "" {
		return fmt.Errorf("%w: %q collides with %q: '.' and '_' count as the same", metadata.ErrInvalidTopic, name, other)
	}
	return nil
}

// place lets the placer choose the replicas.
func (b *topicBuilder) place(t NewTopic) ([][]int32, error) {
	rf, partitions := int(t.ReplicationFactor), int(t.Partitions)
	if rf == -1 {
		rf = b.w.config.DefaultReplicationFactor
	}
	if partitions == -1 {
		partitions = b.w.config.NumPartitions
	}
	switch {
	case rf < 1:
		return nil, fmt.Errorf("%w: %d, accepted is 1 or more, or -1 for the default", metadata.ErrInvalidReplicationFactor, rf)
	case partitions < 1:
		return nil, fmt.Errorf("%w: %d, accepted is 1 or more, or -1 for the default", metadata.ErrInvalidPartitions, partitions)
	}
	if err := b.checkLimits(partitions); err != nil {
		return nil, err
	}
	return b.placer.place(partitions, rf)
}

// checkLimits returns an error if adding this many partitions would exceed the limit of one request or of the
// cluster.
func (b *topicBuilder) checkLimits(partitions int) error {
	switch {
	case partitions > b.room:
		return fmt.Errorf("%w: %d partitions, one request may make %d in all", metadata.ErrPolicyViolation, partitions, metadata.MaxNewPartitions)
	case b.limit > 0 && partitions > b.limit-b.have:
		return fmt.Errorf("%w: %d more, a cluster takes %d in all and has %d: delete a topic first",
			metadata.ErrInvalidPartitions, partitions, b.limit, b.have)
	}
	return nil
}

// checkAssignment checks the replicas that the client chose.
func (b *topicBuilder) checkAssignment(t NewTopic) ([][]int32, error) {
	if t.ReplicationFactor != -1 || t.Partitions != -1 {
		return nil, fmt.Errorf("%w: with an assignment the numbers of partitions and replicas are -1, not %d and %d",
			metadata.ErrInvalidRequest, t.Partitions, t.ReplicationFactor)
	}
	if err := b.checkLimits(len(t.Assignment)); err != nil {
		return nil, err
	}
	for i, replicas := range t.Assignment {
		if why := b.w.wrongReplicas(replicas, len(t.Assignment[0])); why != "" {
			return nil, fmt.Errorf("%w: partition %d %s", metadata.ErrInvalidReplicaAssignment, i, why)
		}
	}
	return t.Assignment, nil
}

// wrongReplicas says what is wrong with the replicas of one partition, or returns "".
func (e *execution) wrongReplicas(replicas []int32, first int) string {
	switch {
	case len(replicas) == 0:
		return "has no replica"
	case len(replicas) != first:
		return fmt.Sprintf("has %d replicas, partition 0 has %d", len(replicas), first)
	case len(replicas) > len(e.live):
		return fmt.Sprintf("has %d replicas, there are %d brokers", len(replicas), len(e.live))
	case !allDistinct(replicas):
		return fmt.Sprintf("names a broker twice: %v", replicas)
	}
	if i := slices.IndexFunc(replicas, func(id int32) bool { _, known := e.live[id]; return !known }); i >= 0 {
		return fmt.Sprintf("names broker %d, which is not registered", replicas[i])
	}
	return ""
}

// apply deletes topics, each independently.
func (c DeleteTopics) apply(w *execution) {
	gone := map[metadata.UUID]bool{}
	for _, ref := range c.Topics {
		t, unknown := w.image.TopicByID(ref.ID), metadata.ErrUnknownTopicID
		if ref.ID.IsZero() {
			t, unknown = w.image.TopicByName(ref.Name), metadata.ErrUnknownTopicOrPartition
		}
		if t == nil || gone[t.ID] {
			w.result.Deleted = append(w.result.Deleted, DeletedTopic{TopicRef: ref, Err: fmt.Errorf("%w: %s", unknown, ref)})
			continue
		}
		if t.Name == metadata.OffsetsTopic {
			w.result.Deleted = append(w.result.Deleted, DeletedTopic{
				TopicRef: ref, Err: fmt.Errorf("%w: %s is an internal topic", metadata.ErrInvalidTopic, t.Name),
			})
			continue
		}
		gone[t.ID] = true
		w.result.Deleted = append(w.result.Deleted, DeletedTopic{TopicRef: TopicRef{ID: t.ID, Name: t.Name}})
		w.result.Deltas = append(w.result.Deltas, metadata.TopicDeleted{ID: t.ID})
	}
}

// String returns the name if there is one, otherwise the id.
func (r TopicRef) String() string {
	if r.Name != "" {
		return fmt.Sprintf("%q", r.Name)
	}
	return r.ID.String()
}

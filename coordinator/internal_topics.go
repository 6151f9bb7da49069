package coordinator

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// withInternalSettings fills in the required settings if the requested topic is an internal one. A client that
// creates such a topic may choose the number of partitions and replicas, and configs.
func (a *activeCoordinator) withInternalSettings(t state.NewTopic) (state.NewTopic, error) {
	c := a.n.cfg.Broker
	switch t.Name {
	case metadata.OffsetsTopic:
		a.fillSize(&t, c.OffsetsPartitions, c.OffsetsReplicationFactor)
		t.Configs = offsetsTopicConfigs(a.n.Image().TopicByName(t.Name), t.Configs)
	case metadata.TransactionsTopic:
		replicas := a.fillSize(&t, c.TransactionsPartitions, c.TransactionsReplicationFactor)
		t.Configs = stateTopicConfigs(c, t.Name, replicas, t.Configs)
	case metadata.ShareStateTopic:
		replicas := a.fillSize(&t, c.ShareStatePartitions, c.ShareStateReplicationFactor)
		t.Configs = stateTopicConfigs(c, t.Name, replicas, t.Configs)
	}
	return t, nil
}

// fillSize sets the partition count and the replication factor where t asks for the default, and returns the
// replication factor. It is normally capped at the number of brokers. In strict mode it is not, as in Kafka, so a
// cluster with too few brokers has no groups or no transactions at all.
func (a *activeCoordinator) fillSize(t *state.NewTopic, partitions, replicas int) int {
	if len(t.Assignment) > 0 {
		return len(t.Assignment[0])
	}
	if !a.n.cfg.Broker.Strict {
		brokers := len(a.n.Image().Brokers())
		if a.n.cfg.Brokers != nil {
			brokers = a.n.cfg.Brokers()
		}
		replicas = min(replicas, brokers)
	}
	if t.ReplicationFactor == -1 {
		t.ReplicationFactor = int16(replicas)
	}
	if t.Partitions == -1 {
		t.Partitions = int32(partitions)
	}
	return int(t.ReplicationFactor)
}

// offsetsTopicConfigs returns the configs for a request to create __consumer_offsets. If the topic exists, the request
// can only replace the configs that an older version has set, so the client's choice must have no effect.
func offsetsTopicConfigs(existing *metadata.Topic, chosen map[string]string) map[string]string {
	const unclean = "unclean.leader.election.enable"
	configs := metadata.OffsetsTopicConfigs()
	switch {
	case existing == nil:
		maps.Copy(configs, chosen)
	case existing.Configs[unclean] != "false": // Older versions have always set false, so a client has chosen these.
		maps.Copy(configs, existing.Configs)
	}
	if existing == nil && metadata.IsLegacyOffsetsTopicConfig(configs) && configs[unclean] == "false" {
		configs[unclean] = "False" // The value is the same, but the configs are not taken for those of an older version.
	}
	return configs
}

// stateTopicConfigs returns the configs of __transaction_state or __share_group_state, unless the client that
// created the topic has chosen others.
func stateTopicConfigs(c *metadata.BrokerConfig, name string, replicas int, chosen map[string]string) map[string]string {
	minISR, segmentBytes := c.TransactionsMinISR, 100<<20
	if name == metadata.ShareStateTopic {
		// Every acknowledgement adds a record, and the active segment is never compacted.
		minISR, segmentBytes = c.ShareStateMinISR, 4<<20
	}
	configs := map[string]string{
		"cleanup.policy":                 "compact",
		"compression.type":               "uncompressed",
		"min.insync.replicas":            strconv.Itoa(min(minISR, max(replicas, 1))),
		"segment.bytes":                  strconv.Itoa(segmentBytes),
		"unclean.leader.election.enable": "false",
	}
	maps.Copy(configs, chosen)
	return configs
}

// adoptStateTopics sets the configs of __transaction_state and __share_group_state if a client created them under an
// older version, which treated them as ordinary topics. Without these configs, retention would delete old state.
func (n *Node) adoptStateTopics(roleCtx context.Context) error {
	if err := n.adoptStateTopic(roleCtx, metadata.TransactionsTopic); err != nil {
		return err
	}
	return n.adoptStateTopic(roleCtx, metadata.ShareStateTopic)
}

func (n *Node) adoptStateTopic(roleCtx context.Context, name string) error {
	t := n.Image().TopicByName(name)
	if t == nil {
		return nil
	}
	if _, adopted := t.Configs["cleanup.policy"]; adopted {
		return nil
	}
	change := metadata.ResourceChange{ConfigResource: metadata.ConfigResource{Type: metadata.TopicScope, Name: t.Name}}
	configs := stateTopicConfigs(n.cfg.Broker, name, len(t.Partitions[0].Replicas), t.Configs)
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		change.Changes = append(change.Changes, metadata.ConfigChange{Name: name, Op: metadata.SetConfig, Value: configs[name]})
	}
	_, err := n.submit(roleCtx, state.EncodeCommand(state.AlterConfigs{Edition: metadata.LatestConfigs, Resources: []metadata.ResourceChange{change}}))
	return err
}

// rejectStateTopic returns an error if a request to delete a topic or add partitions refers to
// __transaction_state or __share_group_state. Unlike the check for __consumer_offsets, this check is not in the state
// machine: Raft's log may hold such requests that older versions executed, and every replay must execute them again.
func rejectStateTopic(im *metadata.Image, ref state.TopicRef) error {
	t, err := im.FindTopic(ref.ID, ref.Name, !ref.ID.IsZero())
	switch {
	case t != nil && isStateTopic(t.Name):
		return fmt.Errorf("%w: %s is an internal topic and cannot be deleted or given more partitions", metadata.ErrInvalidTopic, t.Name)
	case isStateTopic(ref.Name):
		return err // the topic might exist by the time the command is applied
	}
	return nil
}

func isStateTopic(name string) bool {
	return name == metadata.TransactionsTopic || name == metadata.ShareStateTopic
}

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

// completed returns a topic that is asked for with what it must have if it is an internal one. A client
// that creates such a topic may choose the number of partitions and replicas.
func (a *active) completed(t state.NewTopic) (state.NewTopic, error) {
	c := a.n.cfg.Broker
	switch t.Name {
	case metadata.OffsetsTopic:
		if len(t.Configs) > 0 {
			return t, fmt.Errorf("%w: the configs of %s are the cluster's own", metadata.ErrInvalidConfig, t.Name)
		}
		a.size(&t, c.OffsetsPartitions, c.OffsetsReplicationFactor)
		t.Configs = metadata.OffsetsTopicConfigs()
	case metadata.TransactionsTopic:
		replicas := a.size(&t, c.TransactionsPartitions, c.TransactionsReplicationFactor)
		t.Configs = transactionsConfigs(c, replicas, t.Configs)
	}
	return t, nil
}

// size fills in the numbers that t leaves to the cluster, and returns its replication factor. A strict
// cluster insists on the configured one, even if it has too few brokers and so no groups or no
// transactions at all, as in Kafka.
func (a *active) size(t *state.NewTopic, partitions, replicas int) int {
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

// transactionsConfigs returns the configs of __transaction_state: Kafka's, unless the client that
// created the topic has chosen others.
func transactionsConfigs(c *metadata.BrokerConfig, replicas int, chosen map[string]string) map[string]string {
	configs := map[string]string{
		"cleanup.policy":                 "compact",
		"compression.type":               "uncompressed",
		"min.insync.replicas":            strconv.Itoa(min(c.TransactionsMinISR, max(replicas, 1))),
		"segment.bytes":                  "104857600",
		"unclean.leader.election.enable": "false",
	}
	maps.Copy(configs, chosen)
	return configs
}

// adoptTransactionsTopic gives __transaction_state its configs if a client has created it when it was a
// topic like any other, except that nobody could write to it. Left as it is, it would forget ids by age.
func (n *Node) adoptTransactionsTopic(turn context.Context) error {
	t := n.Image().TopicByName(metadata.TransactionsTopic)
	if t == nil {
		return nil
	}
	if _, adopted := t.Configs["cleanup.policy"]; adopted {
		return nil
	}
	change := metadata.ResourceChange{ConfigResource: metadata.ConfigResource{Type: metadata.TopicScope, Name: t.Name}}
	configs := transactionsConfigs(n.cfg.Broker, len(t.Partitions[0].Replicas), t.Configs)
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		change.Changes = append(change.Changes, metadata.ConfigChange{Name: name, Op: metadata.SetConfig, Value: configs[name]})
	}
	_, err := n.submit(turn, state.EncodeCommand(state.AlterConfigs{Edition: metadata.LatestConfigs, Resources: []metadata.ResourceChange{change}}))
	return err
}

// fixed returns an error if a request to delete a topic or to add partitions means __transaction_state.
// Unlike that for __consumer_offsets this is no rule of the state machine: Raft's log may hold such
// requests that older versions have carried out, and every start must carry them out again.
func fixed(im *metadata.Image, ref state.TopicRef) error {
	t, err := im.FindTopic(ref.ID, ref.Name, !ref.ID.IsZero())
	switch {
	case t != nil && t.Name == metadata.TransactionsTopic:
		return fmt.Errorf("%w: %s is the cluster's own, and keeps the partitions that it has", metadata.ErrInvalidTopic, t.Name)
	case ref.Name == metadata.TransactionsTopic:
		return err // it might exist by the time that a command is applied
	}
	return nil
}

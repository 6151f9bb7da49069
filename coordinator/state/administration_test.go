package state

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

var orders0 = metadata.TopicPartition{Topic: "orders"}

// withOrders returns a harness with three brokers, and orders-0 on 1 and 2 with min ISR 2.
func withOrders(t *testing.T) *harness {
	s := newHarness(t)
	for id := int32(1); id <= 3; id++ {
		s.apply(s.registration(id, "", -1, 0))
		s.apply(UnfenceBroker{id, s.offset})
	}
	s.apply(CreateTopics{Topics: []NewTopic{{
		Name: "orders", ID: metadata.UUID{1}, Partitions: -1, ReplicationFactor: -1,
		Assignment: [][]int32{{1, 2}}, Configs: map[string]string{"min.insync.replicas": "2"},
	}}})
	return s
}

func setOnOrders(name, value string, edition metadata.ConfigEdition) AlterConfigs {
	return AlterConfigs{Edition: edition, Resources: []metadata.ResourceChange{{
		ConfigResource: metadata.ConfigResource{Type: metadata.TopicScope, Name: "orders"},
		Changes:        []metadata.ConfigChange{{Name: name, Value: value}},
	}}}
}

func TestTheInvariantsCatchTheMutantsOfAdministration(t *testing.T) {
	move := func(to ...int32) Command { return Reassign{Partitions: []Reassignment{{orders0, false, to}}} }
	for _, m := range []struct {
		without guard.Guard
		command Command
		caught  string
	}{
		{guard.AddedInSync, move(1, 3), "before the added replicas are in sync"},
		{guard.EpochOnRemoval, move(1), "every removal"},
		{guard.MinISRClearsELR, setOnOrders("min.insync.replicas", "1", 0), "an ELR though min ISR"},
	} {
		t.Run(m.without.String(), func(t *testing.T) {
			run := func() error {
				s := withOrders(t)
				s.apply(FenceBroker{ID: 2, Epoch: 3})
				before := s.state.Image()
				r := s.state.Apply(s.offset+1, m.command)
				return errors.Join(checkImage(s.state), checkStep(s.state, before, m.command, r))
			}
			require.NoError(t, run())
			defer m.without.Remove()()
			require.ErrorContains(t, run(), m.caught)
		})
	}
}

// An entry is validated against the configs that its version knew. Otherwise a topic that was rejected would appear
// when a later version first replays the log.
func TestOldEntry_RejectsNewerConfigName(t *testing.T) {
	const name = "leader.replication.throttled.replicas"
	for edition, want := range map[metadata.ConfigEdition]error{0: metadata.ErrInvalidConfig, metadata.LatestConfigs: nil} {
		s := withOrders(t)
		bills := NewTopic{Name: "bills", ID: metadata.UUID{2}, Partitions: 1, ReplicationFactor: 1, Configs: map[string]string{name: "*"}}
		require.ErrorIs(t, s.apply(CreateTopics{Topics: []NewTopic{bills}, Edition: edition}).Created[0].Err, want)
		require.ErrorIs(t, s.apply(setOnOrders(name, "*", edition)).Altered[0].Err, want)
	}
}

func TestOldEntry_RejectsNewerConfigValue(t *testing.T) {
	const beforeKafka4 metadata.ConfigEdition = 1
	for _, c := range []struct{ name, broker, value string }{
		{"preallocate", "log.preallocate", "false"},
		{"cleanup.policy", "log.cleanup.policy", ""},
		{"cleanup.policy", "log.cleanup.policy", "compact, compact"},
		{"retention.bytes", "log.retention.bytes", "-2"},
		{"segment.index.bytes", "log.index.size.max.bytes", "7"},
		{"", "log.retention.ms", "-2"},
		{"", "log.cleaner.backoff.ms", "0"},
		{"", "listener.name.a.ssl.protocol", "TLS"},
	} {
		for edition, accepted := range map[metadata.ConfigEdition]bool{0: false, beforeKafka4: false, metadata.LatestConfigs: true} {
			s := withOrders(t)
			onBrokers := setOnOrders(c.broker, c.value, edition)
			onBrokers.Resources[0].ConfigResource = metadata.AllBrokers
			errs := []error{s.apply(onBrokers).Altered[0].Err}
			if c.name != "" {
				bills := NewTopic{Name: "bills", ID: metadata.UUID{2}, Partitions: 1, ReplicationFactor: 1, Configs: map[string]string{c.name: c.value}}
				errs = append(errs, s.apply(CreateTopics{Topics: []NewTopic{bills}, Edition: edition}).Created[0].Err,
					s.apply(setOnOrders(c.name, c.value, edition)).Altered[0].Err)
			}
			for _, err := range errs {
				require.Equal(t, accepted, err == nil, "%v in edition %d: %v", c, edition, err)
			}
		}
	}
}

package metadata

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnknownConfig_ErrorSaysWhereItBelongs(t *testing.T) {
	topic, broker := ValidateTopicConfig, ValidateBrokerConfig
	for _, c := range []struct {
		validate   func(name, value string) error
		name, want string
	}{
		{topic, "min.insync.replica", `is not known; did you mean "min.insync.replicas"?`},
		{broker, "NUM_PARTITIONS", `is not known; did you mean "num.partitions"?`},
		{topic, "num.partition", `is not known; "num.partitions" belongs to brokers, not to topics`},
		{topic, "colour", "is not known"},
		{topic, "", "is not known"},
		{topic, "message.format.version", "is a config of Kafka 3 that brokersim lacks, as Kafka 4 does; leave it out"},
		{broker, "zookeeper.connect", "is a config of Kafka 3 that brokersim lacks, as Kafka 4 does; leave it out"},
		{broker, "log.retention.hour", `is not known; did you mean "log.retention.hours"?`},
		{broker, "preallocate", `belongs to topics; a broker's default for it is "log.preallocate"`},
		{topic, "num.io.threads", "belongs to brokers, not to topics"},
		{topic, "log.retention.ms", `belongs to brokers; a topic's own is "retention.ms"`},
		{broker, "retention.ms", `belongs to topics; a broker's default for it is "log.retention.ms"`},
		{topic, "acks", "belongs to clients; set it in the producer or the consumer"},
	} {
		err := c.validate(c.name, "1")
		require.ErrorIs(t, err, ErrInvalidConfig)
		require.EqualError(t, err, `invalid config: "`+c.name+`" `+c.want)
	}
}

func TestRemovedConfigs_AreNotDefined(t *testing.T) {
	for _, d := range allConfigDefs {
		require.False(t, wasRemoved(d.Scope, d.Name), d.Name)
	}
}

func TestMistypedFeature_SuggestsNearestName(t *testing.T) {
	require.ErrorContains(t, ValidateFeature("transactions.version", 1), `did you mean "transaction.version"?`)
}

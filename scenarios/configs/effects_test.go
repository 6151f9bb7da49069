package configs

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// An effect is what a config changes about a cluster, as seen from outside.
type effect struct {
	config, value string

	// observe examines a cluster that has the topic orders with one partition. It must return the value without if the
	// config is not set, and the value with if it is.
	observe       func(t *testing.T, c *brokertest.C) any
	without, with any

	brokers       int      // 1 if not set
	rf            int      // replication factor of orders, 1 if not set
	topicConfigs  []string // other configs of orders, set in every run
	brokerConfigs []string // other configs of the brokers, set in every run
}

// effects covers every config that has an effect. Configs of topics are checked
// twice: set on the topic, and set as the broker's default for it.
var effects = slices.Concat(effectsOnAppends, effectsOnFiles, effectsOnCompaction, effectsOnReplicas, effectsOnBrokers, effectsOnGroups,
	effectsOnServerSideGroups, effectsOnShareGroups, effectsOnTransactions, effectsOnRates, effectsOfSwitches, effectsOnConnections, effectsOnWaiting)

func TestEveryConfigHasItsEffect(t *testing.T) {
	for _, e := range effects {
		t.Run(e.config, func(t *testing.T) {
			for where, p := range e.places() {
				t.Run(where, func(t *testing.T) { e.check(t, p) })
			}
		})
	}
}

// A config that is set to zero is not treated as unset.
func TestZeroHasItsEffect(t *testing.T) {
	for config, want := range map[string]any{
		"flush.ms":                               "kept",
		"index.interval.bytes":                   9,
		"message.timestamp.after.max.ms":         [2]string{"INVALID_TIMESTAMP", "INVALID_TIMESTAMP"},
		"message.timestamp.before.max.ms":        [2]string{"INVALID_TIMESTAMP", "INVALID_TIMESTAMP"},
		"max.message.bytes":                      [2]string{"MESSAGE_TOO_LARGE", "MESSAGE_TOO_LARGE"},
		"replica.fetch.max.bytes":                "one batch a fetch",
		"leader.imbalance.per.broker.percentage": preferred,
	} {
		t.Run(config, func(t *testing.T) {
			e := effects[slices.IndexFunc(effects, func(e effect) bool { return e.config == config })]
			p := place{topic: []string{config + "=0"}, want: want}
			if brokerDefault(config) == "" {
				p.topic, p.broker = nil, p.topic
			}
			e.check(t, p)
		})
	}
}

// check starts a new cluster in virtual time, sets the config at p, and compares the observed effect with p.want.
func (e effect) check(t *testing.T, p place) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(max(1, e.brokers)), brokersim.Coordinators(1),
			brokersim.BrokerConfig(append(p.broker, e.brokerConfigs...)...), brokersim.Topic("orders", 1, max(1, e.rf), append(p.topic, e.topicConfigs...)...))
		if p.running != nil {
			require.NoError(t, p.running(kadm.NewClient(clustertest.Client(t, c))))
		}
		require.Equal(t, p.want, e.observe(t, c))
	})
}

// A place is one way to set a config, together with the expected effect.
type place struct {
	topic, broker []string
	running       func(*kadm.Client) error // sets the config at run time; nil if it is set at startup
	want          any
}

func (e effect) places() map[string]place {
	set := []string{e.config + "=" + e.value}
	places := map[string]place{"nowhere": {want: e.without}}
	name := brokerDefault(e.config)
	if name != "" {
		places["by "+name] = place{broker: []string{name + "=" + e.value}, want: e.with}
	}
	if definition(e.config).Scope == metadata.TopicScope {
		places["on the topic"] = place{topic: set, want: e.with}
		places["on the topic, while it runs"] = place{want: e.with, running: func(admin *kadm.Client) error {
			return alterError(admin.AlterTopicConfigs(context.Background(), []kadm.AlterConfig{{Name: e.config, Value: &e.value}}, "orders"))
		}}
	} else {
		name = e.config
		places["on the broker"] = place{broker: set, want: e.with}
	}
	if name != "" && definition(name).Dynamic {
		places["by "+name+", while it runs"] = place{want: e.with, running: func(admin *kadm.Client) error {
			return alterError(admin.AlterBrokerConfigs(context.Background(), []kadm.AlterConfig{{Name: name, Value: &e.value}}))
		}}
	}
	return places
}

func alterError(answers kadm.AlterConfigsResponses, err error) error {
	for _, a := range answers {
		err = errors.Join(err, a.Err)
	}
	return err
}

func definition(config string) metadata.ConfigDef {
	defs := metadata.ConfigDefs()
	return defs[slices.IndexFunc(defs, func(d metadata.ConfigDef) bool { return d.Name == config })]
}

// brokerDefault returns the broker's config that gives a topic's config its default, or "" if there is none.
func brokerDefault(config string) string { return definition(config).Broker }

// Every config that is not marked NoEffect must have a row in effects, because only marked configs warn the user that
// they do nothing.
func TestNoConfigWithoutAnEffect(t *testing.T) {
	var accepted, seen []string
	for _, d := range metadata.ConfigDefs() {
		if !d.NoEffect {
			accepted = append(accepted, d.Name)
		}
	}
	for _, e := range effects {
		seen = append(seen, e.config)
		if name := brokerDefault(e.config); name != "" {
			seen = append(seen, name)
		}
		require.NotNil(t, e.observe, e.config)
	}
	require.ElementsMatch(t, accepted, seen)
}

// DescribeConfigs lists exactly the accepted configs, except for Kafka's internal ones.
func TestDescribedConfigsAreTheAcceptedOnes(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		admin := kadm.NewClient(clustertest.Client(t, c))
		names := func(described kadm.ResourceConfigs, err error) (names []string) {
			require.NoError(t, err)
			require.Len(t, described, 1)
			require.NoError(t, described[0].Err)
			for _, config := range described[0].Configs {
				names = append(names, config.Key)
			}
			return names
		}
		var topic, broker []string
		for _, d := range metadata.ConfigDefs() {
			switch {
			case d.Internal:
			case d.Scope == metadata.TopicScope:
				topic = append(topic, d.Name)
			default:
				broker = append(broker, d.Name)
			}
		}
		require.ElementsMatch(t, topic, names(admin.DescribeTopicConfigs(t.Context(), "orders")))
		require.ElementsMatch(t, broker, names(admin.DescribeBrokerConfigs(t.Context(), 1)))
	})
}

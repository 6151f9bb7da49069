package metadata

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/nearest"
)

// unknownConfig returns the ErrInvalidConfig for a name that the scope does not have.
func unknownConfig(scope ConfigScope, name string) error {
	if what := elsewhere(scope, name); what != "" {
		return fmt.Errorf("%w: %q %s", ErrInvalidConfig, name, what)
	}
	hint := nearest.Hint(name, slices.Collect(maps.Keys(configIndex[scope])))
	if hint == "" {
		if meant, ok := nearest.To(name, everyConfigName); ok {
			hint = fmt.Sprintf("; %q %s", meant, elsewhere(scope, meant))
		}
	}
	return fmt.Errorf("%w: %q is not known%s", ErrInvalidConfig, name, hint)
}

var everyConfigName = slices.Concat(
	slices.Collect(maps.Keys(configIndex[TopicScope])), slices.Collect(maps.Keys(configIndex[BrokerScope])),
	lackingConfigs[TopicScope], lackingConfigs[BrokerScope], clientConfigs,
)

// elsewhere says what a name is that the scope does not have, or nothing if it is nobody's config.
func elsewhere(scope ConfigScope, name string) string {
	const lacked = "is a config of Kafka that brokersim lacks; "
	topic := configIndex[TopicScope][name]
	defaulted := slices.IndexFunc(configDefs, func(d ConfigDef) bool { return d.Broker != "" && d.Broker == name })
	switch {
	case lacks(scope, name) && configsInstead[name] != "":
		return lacked + "set " + configsInstead[name] + " instead"
	case lacks(scope, name):
		return lacked + "leave it out"
	case topic != nil && topic.Broker != "":
		return fmt.Sprintf("belongs to topics; a broker's default for it is %q", topic.Broker)
	case defaulted >= 0:
		return fmt.Sprintf("belongs to brokers; a topic's own is %q", configDefs[defaulted].Name)
	case topic != nil:
		return "belongs to topics, not to brokers"
	case configIndex[BrokerScope][name] != nil:
		return "belongs to brokers, not to topics"
	case lacks(TopicScope, name):
		return "belongs to Kafka's topics, and brokersim lacks it; leave it out"
	case lacks(BrokerScope, name):
		return "belongs to Kafka's brokers, and brokersim lacks it; leave it out"
	case slices.Contains(clientConfigs, name):
		return "belongs to clients; set it in the producer or the consumer"
	}
	return ""
}

func lacks(scope ConfigScope, name string) bool {
	begins := func(family string) bool { return strings.HasPrefix(name, family) }
	return slices.Contains(lackingConfigs[scope], name) || scope == BrokerScope && slices.ContainsFunc(lackingFamilies, begins)
}

package metadata

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// unknownConfig returns the ErrInvalidConfig for a name that the scope does not have.
func unknownConfig(scope ConfigScope, name string) error {
	if what := misplacedConfigHint(scope, name); what != "" {
		return fmt.Errorf("%w: %q %s", ErrInvalidConfig, name, what)
	}
	hint := nearest.Hint(name, slices.Collect(maps.Keys(configIndex[scope])))
	if hint == "" {
		if meant, ok := nearest.To(name, everyConfigName); ok {
			hint = fmt.Sprintf("; %q %s", meant, misplacedConfigHint(scope, meant))
		}
	}
	return fmt.Errorf("%w: %q is not known%s", ErrInvalidConfig, name, hint)
}

var everyConfigName = slices.Concat(
	slices.Collect(maps.Keys(configIndex[TopicScope])), slices.Collect(maps.Keys(configIndex[BrokerScope])),
	slices.Collect(maps.Keys(configIndex[GroupScope])), removedConfigs[TopicScope], removedConfigs[BrokerScope], clientConfigs,
)

// misplacedConfigHint explains where a config belongs that the caller's scope does not have. It returns "" for an
// unknown name.
func misplacedConfigHint(scope ConfigScope, name string) string {
	topic := configIndex[TopicScope][name]
	defaulted := slices.IndexFunc(allConfigDefs, func(d ConfigDef) bool { return d.Broker != "" && d.Broker == name })
	switch {
	case wasRemoved(TopicScope, name) || wasRemoved(BrokerScope, name):
		return "is a config of Kafka 3 that brokersim lacks, as Kafka 4 does; leave it out"
	case configIndex[GroupScope][name] != nil:
		return "belongs to groups; set it on a group"
	case scope == GroupScope && configIndex[GroupScope][strings.TrimPrefix(name, "group.")] != nil:
		return fmt.Sprintf("belongs to brokers; a group's own is %q", strings.TrimPrefix(name, "group."))
	case scope == GroupScope && (topic != nil || lookup(BrokerScope, name) != nil):
		return "belongs to topics or brokers, not to groups"
	case topic != nil && topic.Broker != "":
		return fmt.Sprintf("belongs to topics; a broker's default for it is %q", topic.Broker)
	case defaulted >= 0:
		return fmt.Sprintf("belongs to brokers; a topic's own is %q", allConfigDefs[defaulted].Name)
	case topic != nil:
		return "belongs to topics, not to brokers"
	case lookup(BrokerScope, name) != nil:
		return "belongs to brokers, not to topics"
	case slices.Contains(clientConfigs, name):
		return "belongs to clients; set it in the producer or the consumer"
	}
	return ""
}

func wasRemoved(scope ConfigScope, name string) bool {
	return slices.Contains(removedConfigs[scope], name) || scope == BrokerScope && strings.HasPrefix(name, "zookeeper.")
}

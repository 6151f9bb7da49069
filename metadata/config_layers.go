package metadata

import (
	"cmp"
	"maps"
	"strconv"
)

// AnyBroker is a broker id for which only the cluster-wide configs apply.
const AnyBroker int32 = -1

// BrokerResource returns the resource of a broker, whose configs take precedence over those of AllBrokers.
func BrokerResource(id int32) ConfigResource {
	return ConfigResource{Type: BrokerScope, Name: strconv.Itoa(int(id))}
}

// configLayers records the image configs and the broker for which a BrokerConfig was resolved. It is zero for the
// static config that comes from the cluster's options.
type configLayers struct {
	options *BrokerConfig
	configs *resourceConfigs
	broker  int32
	// The dynamic configs of this broker, and the cluster-wide ones.
	onBroker, onAll map[string]string
}

// In returns a broker's effective configs in the image im. This is the only place that merges the broker-level
// sources, in Kafka's order of precedence: this broker's dynamic configs, the cluster-wide dynamic configs, the
// static options, the defaults. It returns c itself if c is already resolved for these configs, so calling it for
// every new image is cheap.
func (c *BrokerConfig) In(im *Image, broker int32) *BrokerConfig {
	options := cmp.Or(c.options, c)
	switch {
	case im.configs == nil:
		return options
	case c.configs == im.configs && c.broker == broker:
		return c
	}
	now := *options
	now.configLayers = configLayers{options, im.configs, broker, im.Configs(BrokerResource(broker)), im.Configs(AllBrokers)}
	now.applyRecordedOptions(im.Configs(OptionsResource))
	now.applyDynamic(now.onAll, now.onBroker)
	return &now
}

// applyRecordedOptions overrides the static options with the values that the coordinator recorded in the metadata
// log, for the few configs that must be the same on all nodes.
func (c *BrokerConfig) applyRecordedOptions(recorded map[string]string) {
	own := true
	for name, value := range recorded {
		if c.values[name] == value || c.set(name, value) != nil {
			continue
		}
		if own {
			c.values, c.given, own = maps.Clone(c.values), maps.Clone(c.given), false
		}
		c.values[name], c.given[name] = value, true
	}
}

// Deciding returns the static values of the configs on which the coordinator's decisions depend.
func (c *BrokerConfig) Deciding() map[string]string {
	values := map[string]string{}
	for i := range configDefs {
		if def := &configDefs[i]; def.affectsDecisions {
			values[def.Name] = cmp.Or(c.options, c).values[def.Name]
		}
	}
	return values
}

package metadata

import (
	"maps"
	"slices"
)

// DescribeTopic returns every config of a topic, sorted by name, with all the places that give it a
// value: the topic, the broker, the default.
func (c *BrokerConfig) DescribeTopic(overrides map[string]string) []ConfigEntry {
	var entries []ConfigEntry
	for _, def := range ConfigDefs() {
		if def.Scope != TopicScope {
			continue
		}
		var synonyms []ConfigSynonym
		if def.Broker != "" {
			synonyms = c.synonyms(configIndex[BrokerScope][def.Broker])
		}
		if value, ok := overrides[def.Name]; ok {
			synonyms = append([]ConfigSynonym{{def.Name, value, TopicSource}}, synonyms...)
		}
		entries = append(entries, def.entry(synonyms))
	}
	return entries
}

// DescribeBroker returns every config of the broker, sorted by name.
func (c *BrokerConfig) DescribeBroker() []ConfigEntry {
	var entries []ConfigEntry
	for _, def := range ConfigDefs() {
		if def.Scope == BrokerScope {
			entries = append(entries, def.entry(c.synonyms(&def)))
		}
	}
	return entries
}

// DescribeAllBrokers returns what is set at run time for all brokers, sorted by name.
func (im *Image) DescribeAllBrokers() []ConfigEntry {
	var entries []ConfigEntry
	for _, name := range slices.Sorted(maps.Keys(im.Configs(AllBrokers))) {
		if def := configIndex[BrokerScope][name]; def != nil {
			entries = append(entries, def.entry([]ConfigSynonym{{name, im.Configs(AllBrokers)[name], AllBrokersSource}}))
		}
	}
	return entries
}

// synonyms lists the places that give a broker's config a value; the first one takes precedence.
func (c *BrokerConfig) synonyms(def *ConfigDef) (places []ConfigSynonym) {
	if value, ok := c.onBroker[def.Name]; ok {
		places = append(places, ConfigSynonym{def.Name, value, BrokerSource})
	}
	if value, ok := c.onAll[def.Name]; ok {
		places = append(places, ConfigSynonym{def.Name, value, AllBrokersSource})
	}
	if c.given[def.Name] {
		return append(places, ConfigSynonym{def.Name, c.values[def.Name], StaticSource}, ConfigSynonym{def.Name, def.Default, DefaultSource})
	}
	return append(places, ConfigSynonym{def.Name, c.values[def.Name], DefaultSource})
}

func (d *ConfigDef) entry(synonyms []ConfigSynonym) ConfigEntry {
	first := ConfigSynonym{Value: d.Default, Source: DefaultSource}
	if len(synonyms) > 0 {
		first = synonyms[0]
	}
	return ConfigEntry{
		Name: d.Name, Type: d.Type, ReadOnly: !d.Dynamic, Doc: d.Doc,
		Value: first.Value, Source: first.Source, Synonyms: synonyms,
	}
}

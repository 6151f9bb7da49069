package metadata

import (
	"maps"
	"slices"
)

// DescribeTopic returns every config of a topic, sorted by name, with all sources that set it: the topic, the
// broker, the default.
func (c *BrokerConfig) DescribeTopic(overrides map[string]string) []ConfigEntry {
	entries := make([]ConfigEntry, 0, len(configIndex[TopicScope]))
	for i := range allConfigDefs {
		def := &allConfigDefs[i]
		if def.Scope != TopicScope {
			break
		}
		value, set := overrides[def.Name]
		if def.Internal && !set {
			continue
		}
		var synonyms []ConfigSynonym
		if set {
			synonyms = append(synonyms, def.synonym(value, TopicSource))
		}
		if def.Broker != "" {
			synonyms = append(synonyms, c.synonyms(configIndex[BrokerScope][def.Broker])...)
		}
		entries = append(entries, def.entry(synonyms))
	}
	return entries
}

// dynamicOnly lists the broker configs that Kafka describes only while they are set.
var dynamicOnly = []string{"leader.replication.throttled.rate", "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second"}

// DescribeBroker returns every config of the broker, sorted by name.
func (c *BrokerConfig) DescribeBroker() []ConfigEntry {
	names := slices.Collect(maps.Keys(c.given))
	names = slices.AppendSeq(slices.AppendSeq(names, maps.Keys(c.onAll)), maps.Keys(c.onBroker))
	for name, def := range configIndex[BrokerScope] {
		if !def.Internal && (!c.Strict || !slices.Contains(dynamicOnly, name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	var entries []ConfigEntry
	for _, name := range slices.Compact(names) {
		if def := lookup(BrokerScope, name); def != nil {
			entries = append(entries, def.entry(c.synonyms(def)))
		}
	}
	return entries
}

// DescribeAllBrokers returns the dynamic cluster-wide broker defaults, sorted by name.
func (im *Image) DescribeAllBrokers() []ConfigEntry {
	var entries []ConfigEntry
	for _, name := range slices.Sorted(maps.Keys(im.Configs(AllBrokers))) {
		if def := lookup(BrokerScope, name); def != nil {
			entries = append(entries, def.entry([]ConfigSynonym{def.synonym(im.Configs(AllBrokers)[name], AllBrokersSource)}))
		}
	}
	return entries
}

// synonyms lists the sources that set a broker config, in order of precedence.
func (c *BrokerConfig) synonyms(def *ConfigDef) (places []ConfigSynonym) {
	if value, ok := c.onBroker[def.Name]; ok {
		places = append(places, def.synonym(value, BrokerSource))
	}
	if value, ok := c.onAll[def.Name]; ok {
		places = append(places, def.synonym(value, AllBrokersSource))
	}
	if c.given[def.Name] && !c.kafkaTimed[def.Name] {
		places = append(places, def.synonym(c.values[def.Name], StaticSource))
	}
	for _, f := range fallbacks {
		if f.target == def.Name && c.given[f.name] {
			places = append(places, configIndex[BrokerScope][f.name].synonym(c.values[f.name], StaticSource))
		}
	}
	switch {
	case def.timing && !c.given[def.Name], c.kafkaTimed[def.Name]: // Scaled and fitTimings change these defaults
		places = append(places, ConfigSynonym{def.Name, c.values[def.Name], DefaultSource})
	case !def.null && c.kafkaTimed != nil:
		places = append(places, ConfigSynonym{def.Name, def.KafkaDefault, DefaultSource})
	case !def.null:
		places = append(places, ConfigSynonym{def.Name, def.Default, DefaultSource})
	}
	return places
}

func (d *ConfigDef) synonym(value string, source ConfigSource) ConfigSynonym {
	if d.Type == PasswordConfig {
		value = ""
	}
	return ConfigSynonym{d.Name, d.format(value), source}
}

func (d *ConfigDef) entry(synonyms []ConfigSynonym) ConfigEntry {
	first := ConfigSynonym{Value: d.Default, Source: DefaultSource}
	if len(synonyms) > 0 {
		first = synonyms[0]
	}
	for _, f := range fallbacks {
		if f.name == first.Name && f.name != d.Name {
			first.Value = f.convert(first.Value)
		}
	}
	secret := d.Type == PasswordConfig
	return ConfigEntry{
		Name: d.Name, Type: d.Type, ReadOnly: !d.Dynamic, Doc: d.Doc, Sensitive: secret, Null: secret || d.null && len(synonyms) == 0,
		Value: first.Value, Source: first.Source, Synonyms: synonyms,
	}
}

package broker

// DescribeConfigs (key 32), versions 0 to 4: the configs of topics and of this broker, where each
// value comes from, and what it means. Only package metadata knows which configs there are.
//
// Left out: the configs of other brokers, which have to be asked themselves. Loggers, client metrics
// and groups have none (api_bare_configs.go). No config is sensitive.
//
// Versions: 1 sources and synonyms; 3 types and documentation; 4 flexible.

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) describeConfigs(req *kmsg.DescribeConfigsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
	for _, want := range req.Resources {
		res := kmsg.NewDescribeConfigsResponseResource()
		res.ResourceType, res.ResourceName = want.ResourceType, want.ResourceName
		res.Configs = []kmsg.DescribeConfigsResponseResourceConfig{}
		entries, err := b.configsOf(want.ResourceType, want.ResourceName)
		if err != nil {
			res.ErrorCode, res.ErrorMessage = wire.Code(err), wire.Message(err)
		}
		for _, e := range entries {
			if len(want.ConfigNames) == 0 || slices.Contains(want.ConfigNames, e.Name) {
				res.Configs = append(res.Configs, describeConfig(e, req))
			}
		}
		resp.Resources = append(resp.Resources, res)
	}
	return resp
}

// configsOf returns every config of a topic or of this broker. A broker without a name stands for
// what is set at run time for all of them.
func (b *Broker) configsOf(kind kmsg.ConfigResourceType, name string) ([]metadata.ConfigEntry, error) {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		if err := metadata.ValidateTopicName(name); err != nil {
			return nil, err
		}
		topic, err := byName(name).find(b.Image())
		if err != nil {
			return nil, err
		}
		return b.cfg.config().DescribeTopic(topic.Configs), nil
	case kmsg.ConfigResourceTypeBroker:
		if name == "" {
			return b.Image().DescribeAllBrokers(), nil
		}
		if err := b.checkOwnName(name); err != nil {
			return nil, err
		}
		return append(b.describeRack(), b.cfg.config().DescribeBroker()...), nil
	default:
		if whyBare[kind] != "" {
			return nil, b.checkBare(kind, name)
		}
		return nil, fmt.Errorf("%w: no resource has type %d", metadata.ErrInvalidRequest, kind)
	}
}

// describeRack returns broker.rack if this broker has a rack. It is given by an option, but tools look for
// it among the configs.
func (b *Broker) describeRack() []metadata.ConfigEntry {
	if b.cfg.Rack == "" {
		return nil
	}
	rack := metadata.ConfigSynonym{Name: "broker.rack", Value: b.cfg.Rack, Source: metadata.StaticSource}
	return []metadata.ConfigEntry{{
		Name: rack.Name, Value: rack.Value, Source: rack.Source, Synonyms: []metadata.ConfigSynonym{rack},
		Type: metadata.StringConfig, ReadOnly: true, Doc: "The rack that this broker stands in.",
	}}
}

func describeConfig(e metadata.ConfigEntry, req *kmsg.DescribeConfigsRequest) kmsg.DescribeConfigsResponseResourceConfig {
	c := kmsg.NewDescribeConfigsResponseResourceConfig()
	c.Name, c.Value, c.ReadOnly = e.Name, &e.Value, e.ReadOnly
	c.IsDefault, c.Source = e.Source == metadata.DefaultSource, kmsg.ConfigSource(e.Source)
	c.ConfigType = kmsg.ConfigType(e.Type)
	c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{}
	if req.IncludeSynonyms {
		for _, s := range e.Synonyms {
			c.ConfigSynonyms = append(c.ConfigSynonyms, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				Name: s.Name, Value: &s.Value, Source: kmsg.ConfigSource(s.Source),
			})
		}
	}
	if req.IncludeDocumentation {
		c.Documentation = &e.Doc
	}
	return c
}

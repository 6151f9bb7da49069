package broker

// DescribeConfigs (key 32), versions 0 to 4: the configs of topics, of groups and of this broker, where each
// value comes from, and what it means. Only package metadata knows which configs there are.
//
// A client must ask each broker for its own configs. Loggers and client metrics
// have no configs (api_configless_resources.go). Passwords are described without their values.
//
// Version 1 adds config sources and synonyms, 3 types and documentation, and 4 the flexible encoding.

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// maxRepeatedResources is how often one request may name a resource that it has named already. With this
// limit, a response grows with the cluster and not with the request.
const maxRepeatedResources = 100

var errRepeatedResources = fmt.Errorf("%w: the request repeats resources more than %d times; name each one once", metadata.ErrInvalidRequest, maxRepeatedResources)

func (b *Broker) describeConfigs(req *kmsg.DescribeConfigsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
	named, repeats := map[metadata.ConfigResource]bool{}, 0
	for _, want := range req.Resources {
		res := kmsg.NewDescribeConfigsResponseResource()
		res.ResourceType, res.ResourceName = want.ResourceType, want.ResourceName
		res.Configs = []kmsg.DescribeConfigsResponseResourceConfig{}
		resource := metadata.ConfigResource{Type: metadata.ConfigScope(want.ResourceType), Name: want.ResourceName}
		if named[resource] {
			repeats++
		}
		var entries []metadata.ConfigEntry
		err := errRepeatedResources
		if !named[resource] || repeats <= maxRepeatedResources {
			entries, err = configsOf(&b.cfg, b.Image(), want.ResourceType, want.ResourceName)
		}
		named[resource] = true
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

// configsOf returns every config of a topic, a group or this broker. An empty broker name selects the dynamic cluster-wide
// defaults.
func configsOf(cfg *Config, im *metadata.Image, kind kmsg.ConfigResourceType, name string) ([]metadata.ConfigEntry, error) {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		if err := metadata.ValidateTopicName(name); err != nil {
			return nil, err
		}
		topic, err := hosted.ByName(name).Find(im)
		if err != nil {
			return nil, err
		}
		return cfg.config().DescribeTopic(topic.Configs), nil
	case kmsg.ConfigResourceTypeBroker:
		if name == "" {
			return im.DescribeAllBrokers(), nil
		}
		if err := checkOwnBrokerID(cfg.ID, name); err != nil {
			return nil, err
		}
		return withOptions(cfg.config().DescribeBroker(), configsOfOptions(cfg)), nil
	case kmsg.ConfigResourceTypeGroupConfig:
		if name == "" {
			return nil, fmt.Errorf("%w: a resource of type %s needs a name", metadata.ErrInvalidRequest, kind)
		}
		return cfg.config().DescribeGroup(im.Configs(metadata.GroupResource(name))), nil
	default:
		if whyNoConfigs[kind] != "" {
			return nil, checkConfiglessName(cfg.ID, kind, name)
		}
		return nil, fmt.Errorf("%w: no resource has type %d", metadata.ErrInvalidRequest, kind)
	}
}

func describeConfig(e metadata.ConfigEntry, req *kmsg.DescribeConfigsRequest) kmsg.DescribeConfigsResponseResourceConfig {
	c := kmsg.NewDescribeConfigsResponseResourceConfig()
	text := func(value *string) *string {
		if e.Null {
			return nil
		}
		return value
	}
	c.Name, c.Value, c.ReadOnly, c.IsSensitive = e.Name, text(&e.Value), e.ReadOnly, e.Sensitive
	c.IsDefault, c.Source = e.Source == metadata.DefaultSource, kmsg.ConfigSource(e.Source)
	c.ConfigType = kmsg.ConfigType(e.Type)
	c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{}
	if req.IncludeSynonyms {
		for _, s := range e.Synonyms {
			c.ConfigSynonyms = append(c.ConfigSynonyms, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				Name: s.Name, Value: text(&s.Value), Source: kmsg.ConfigSource(s.Source),
			})
		}
	}
	if req.IncludeDocumentation {
		c.Documentation = &e.Doc
	}
	return c
}

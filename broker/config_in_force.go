package broker

// Options set a broker's id, its listeners and their security, but tools look for them among the configs. This file puts
// them there.

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/security/auth"
	"github.com/brokersim/brokersim/metadata"
)

// configsOfOptions returns the configs that would start a Kafka broker like this one. It leaves out the INTERNAL listener,
// which no client can reach.
func configsOfOptions(cfg *Config) map[string]string {
	var bound, advertised, protocols []string
	for _, l := range cfg.Listeners {
		if l.Name == metadata.InternalListener {
			continue
		}
		var security auth.Listener
		if cfg.Security != nil {
			security = cfg.Security.Listeners[l.Name]
		}
		bound = append(bound, l.Name+"://"+l.Addr().String())
		advertised = append(advertised, l.Name+"://"+net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))))
		protocols = append(protocols, l.Name+":"+security.Protocol())
	}
	configs, id := cfg.Security.Describe(), strconv.Itoa(int(cfg.ID))
	maps.Copy(configs, map[string]string{
		"broker.id": id, "node.id": id, "broker.rack": cfg.Rack,
		"listeners": strings.Join(bound, ","), "advertised.listeners": strings.Join(advertised, ","),
		"listener.security.protocol.map": strings.Join(protocols, ","),
	})
	return configs
}

// withOptions makes each of these values that is not empty the static value of its entry. A value that was set at run time
// has no effect, but still comes first, so that a tool reads back what it has written.
func withOptions(entries []metadata.ConfigEntry, values map[string]string) []metadata.ConfigEntry {
	for name, value := range values {
		if value == "" {
			continue
		}
		i, found := slices.BinarySearchFunc(entries, name, func(e metadata.ConfigEntry, name string) int { return strings.Compare(e.Name, name) })
		if !found {
			def, _ := metadata.LookupConfig(metadata.BrokerScope, name)
			entries = slices.Insert(entries, i, metadata.ConfigEntry{Name: name, Type: def.Type, ReadOnly: !def.Dynamic})
		}
		e := &entries[i]
		e.Synonyms = slices.DeleteFunc(e.Synonyms, func(s metadata.ConfigSynonym) bool { return s.Source >= metadata.StaticSource })
		e.Synonyms = append(e.Synonyms, metadata.ConfigSynonym{Name: name, Value: value, Source: metadata.StaticSource})
		e.Value, e.Source, e.Null, e.Doc = e.Synonyms[0].Value, e.Synonyms[0].Source, false, "The cluster's options set it when the broker starts."
	}
	return entries
}

package view

// Quotas are in /config/clients/C, /config/users/U, /config/users/U/clients/C and /config/ips/A.

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

var (
	quotaTypes   = map[string]string{"users": metadata.UserEntity, "clients": metadata.ClientIDEntity, "ips": metadata.IPEntity}
	quotaFolders = map[string]string{metadata.UserEntity: "users", metadata.ClientIDEntity: "clients", metadata.IPEntity: "ips"}
	javaEscapes  = strings.NewReplacer("+", "%20", "~", "%7E")
)

// quotaPath returns the names from /config down to an entity, escaped as by Kafka's Sanitizer.
func quotaPath(of metadata.QuotaEntity) (names []string) {
	for typ, n := range of.Parts() {
		name := javaEscapes.Replace(url.QueryEscape(n.Name))
		switch {
		case n.Kind == metadata.QuotaDefault:
			name = defaultName
		case name == ".", name == "..":
			name = escape(name)
		}
		names = append(names, quotaFolders[typ], name)
	}
	return names
}

// quotaEntity returns the quota entity that a path represents, if there is one.
func quotaEntity(path string) (of metadata.QuotaEntity, is bool) {
	names := strings.Split(strings.TrimPrefix(path, "/config/"), "/")
	for pair := range slices.Chunk(names, 2) {
		switch part := of.Part(quotaTypes[pair[0]]); {
		case part == nil || len(pair) < 2:
			return of, false
		case pair[1] == defaultName:
			part.Kind = metadata.QuotaDefault
		default:
			part.Kind = metadata.QuotaNamed
			part.Name, _ = url.PathUnescape(pair[1])
		}
	}
	return of, slices.Equal(names, quotaPath(of))
}

// quotas returns the folder /config/users, /config/clients or /config/ips. A znode exists in it while a quota is set
// at or below that znode.
func quotas(folder string) func(clusterState) *node {
	return func(w clusterState) *node { return quotaNode(w.Image, []string{folder}) }
}

// quotaNode returns the znode with these names from /config down, or nil. It reads only the entities that it needs.
func quotaNode(im *metadata.Image, names []string) *node {
	path, isFolder := "/config/"+strings.Join(names, "/"), len(names)%2 == 1
	if isFolder {
		path += "/" + defaultName // the default entity sorts before all others of its folder
	}
	first, is := quotaEntity(path)
	if !is {
		return nil
	}
	// within yields the rest of the path of each entity that is at or below the znode.
	within := func(yield func([]string) bool) {
		for of := range im.QuotasFrom(first) {
			if its := quotaPath(of); len(its) < len(names) || !slices.Equal(its[:len(names)], names) || !yield(its[len(names):]) {
				return
			}
		}
	}
	n := &node{
		names: func() (children []string) {
			for rest := range within {
				children = append(children, rest[:min(1, len(rest))]...)
			}
			slices.Sort(children)
			return slices.Compact(children)
		},
		child: func(name string) *node { return quotaNode(im, append(slices.Clip(names), name)) },
	}
	if values := im.QuotasOf(first); !isFolder && len(values) > 0 {
		n.data = func() []byte { return configs(asText(values)).bytes() }
	}
	if len(names) == 1 {
		return n
	}
	for range within {
		return n
	}
	return nil
}

func asText(quotas map[string]float64) map[string]string {
	texts := map[string]string{}
	for key, value := range quotas {
		texts[key] = strconv.FormatFloat(value, 'f', -1, 64)
	}
	return texts
}

// setQuotas returns the request that replaces the quotas of the entity at a path. It rejects a path that is not an
// entity's.
func setQuotas(im *metadata.Image, path string, data []byte) (kmsg.Request, error) {
	of, is := quotaEntity(path)
	if !is {
		return nil, errReservedPath
	}
	wanted, err := readConfigs(data)
	var e kmsg.AlterClientQuotasRequestEntry
	for typ, n := range of.Parts() {
		part := kmsg.AlterClientQuotasRequestEntryEntity{Type: typ}
		if n.Kind == metadata.QuotaNamed {
			part.Name = &n.Name
		}
		e.Entity = append(e.Entity, part)
	}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		value, err := strconv.ParseFloat(wanted[key], 64)
		if err != nil {
			return nil, badArguments("%q is not set to a number; only quotas are kept here", key)
		}
		e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: value})
	}
	for _, key := range slices.Sorted(maps.Keys(im.QuotasOf(of))) {
		if wanted[key] == "" {
			e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Remove: true})
		}
	}
	return &kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{e}}, err
}

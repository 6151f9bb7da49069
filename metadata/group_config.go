package metadata

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// GroupConfig holds the configs of one group, resolved and typed. They apply to the groups of KIP-848 and to share
// groups; the members of a classic group bring their own timeouts.
type GroupConfig struct {
	Consumer ConsumerGroupConfig
	Share    ShareGroupConfig
	Strict   bool // as in [StrictOptions]
}

// MembershipConfig holds the configs that consumer groups and share groups have in common.
type MembershipConfig struct {
	SessionTimeout     time.Duration
	HeartbeatInterval  time.Duration // always shorter than SessionTimeout
	AssignmentInterval time.Duration // the shortest time between two target assignments
	MaxSize            int
}

// ConsumerGroupConfig holds the configs of a group with group.protocol=consumer.
type ConsumerGroupConfig struct {
	MembershipConfig
	Assignors []string // the assignors that members may choose; the first is the default
	Migration MigrationPolicy
}

// A MigrationPolicy says whether a group with members may change its protocol.
type MigrationPolicy struct {
	Upgrade   bool // from the classic protocol to that of KIP-848
	Downgrade bool // and back
}

// ShareGroupConfig holds the configs of a share group.
type ShareGroupConfig struct {
	MembershipConfig
	LockDuration    time.Duration
	DeliveryLimit   int
	MaxLocks        int // for each partition
	Renew           bool
	OffsetReset     OffsetReset
	ReadCommitted   bool
	DeadLetterTopic string // "" if the group has none
	DeadLetterCopy  bool   // a dead letter includes the record's key and value
}

// An OffsetReset says where a share group starts to read a topic. The zero value means at the end.
type OffsetReset struct {
	Earliest   bool
	ByDuration bool
	Duration   time.Duration // with ByDuration: the age of the first record
}

// GroupResource returns the resource that holds a group's configs.
func GroupResource(id string) ConfigResource { return ConfigResource{Type: GroupScope, Name: id} }

// ConfiguredGroups returns the sorted ids of the groups that have configs, whether or not the groups exist.
func (im *Image) ConfiguredGroups() (ids []string) {
	for r := range treeFrom(im.configs, GroupResource("")) {
		if r.Type == GroupScope {
			ids = append(ids, r.Name)
		}
	}
	return ids
}

// Group resolves the configs that a group has in im on top of the broker's defaults.
func (c *BrokerConfig) Group(im *Image, id string) GroupConfig {
	set := im.Configs(GroupResource(id))
	g := c.group(set)
	g.Strict = c.Strict
	_, given := set["consumer.session.timeout.ms"]
	g.Consumer.fitHeartbeat(given || c.given["group.consumer.session.timeout.ms"])
	_, given = set["share.session.timeout.ms"]
	g.Share.fitHeartbeat(given || c.given["group.share.session.timeout.ms"])
	return g
}

func (c *BrokerConfig) group(set map[string]string) GroupConfig {
	g := c.groupDefaults
	for name, value := range set {
		if def := lookup(GroupScope, name); def != nil {
			def.setGroup(&g, value) // it was checked when it was set
		}
	}
	return g
}

// fitHeartbeat makes room for three heartbeats in a session if not even one fits. That can happen when a user sets
// only one of the two.
func (m *MembershipConfig) fitHeartbeat(sessionGiven bool) {
	switch {
	case m.HeartbeatInterval < m.SessionTimeout:
	case sessionGiven:
		m.HeartbeatInterval = m.SessionTimeout / 3
	default:
		m.SessionTimeout = min(3*m.HeartbeatInterval, maxInt*time.Millisecond)
	}
}

// validateGroupConfigs checks the name and the value of each config. It does not depend on the brokers' configs.
func validateGroupConfigs(id string, set map[string]string) error {
	if id == "" {
		return fmt.Errorf("%w: groups have no default resource; name a group", ErrInvalidRequest)
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		def := lookup(GroupScope, name)
		if def == nil {
			return unknownConfig(GroupScope, name)
		}
		if !def.setGroup(new(GroupConfig), set[name]) {
			return def.invalidValueError(set[name])
		}
	}
	return nil
}

// CheckGroupConfigs returns ErrInvalidConfig if the valid configs of a group are outside the bounds that the broker's
// configs set, or contradict each other.
func (c *BrokerConfig) CheckGroupConfigs(set map[string]string) error {
	g := c.group(set)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if def := lookup(GroupScope, name); def != nil && def.withinBounds != nil && !def.withinBounds(c, &g) {
			low, high := boundName(def.Broker, "min"), boundName(def.Broker, "max")
			return fmt.Errorf("%w: %s=%s must be from %s=%s to %s=%s", ErrInvalidConfig, name, def.format(set[name]), low, c.values[low], high, c.values[high])
		}
	}
	if name := g.Share.DeadLetterTopic; strings.HasPrefix(name, "__") {
		return fmt.Errorf("%w: the dead-letter topic %q must not begin with \"__\"", ErrInvalidConfig, name)
	}
	return cmp.Or(g.Consumer.checkHeartbeat("consumer", set), g.Share.checkHeartbeat("share", set))
}

func (m MembershipConfig) checkHeartbeat(prefix string, set map[string]string) error {
	heartbeat, session := prefix+".heartbeat.interval.ms", prefix+".session.timeout.ms"
	if set[heartbeat] != "" && set[session] != "" && m.HeartbeatInterval >= m.SessionTimeout {
		return fmt.Errorf("%w: %s=%s is too long for %s=%s", ErrInvalidConfig, heartbeat, set[heartbeat], session, set[session])
	}
	return nil
}

// DescribeGroup returns every config of a group, sorted by name, with all sources that set it.
func (c *BrokerConfig) DescribeGroup(set map[string]string) (entries []ConfigEntry) {
	for _, name := range slices.Sorted(maps.Keys(configIndex[GroupScope])) {
		def := configIndex[GroupScope][name]
		value, isSet := set[name]
		if def.Internal && !isSet {
			continue
		}
		var synonyms []ConfigSynonym
		if isSet {
			synonyms = append(synonyms, def.synonym(value, GroupSource))
		}
		if def.Broker != "" {
			synonyms = append(synonyms, c.synonyms(configIndex[BrokerScope][def.Broker])...)
		} else if !def.null {
			synonyms = append(synonyms, def.synonym(def.Default, DefaultSource))
		}
		entries = append(entries, def.entry(synonyms))
	}
	return entries
}

package brokersim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// Warnings returns a sentence for each difference between the options and the cluster that New has resumed from a
// [DataDir], such as a [User] of an earlier start who can still log in, and for each value of a [BrokerConfig] that is
// ignored because Kafka would not start with it or, with [Strict], because it is unknown. The [Logger] gets them too.
func (c *Cluster) Warnings() []string {
	if all := c.warnings.Load(); all != nil {
		return slices.Clone(*all)
	}
	return nil
}

// warn adds one of the Warnings. Only New calls it.
func (c *Cluster) warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	c.warnings.Store(new(append(c.Warnings(), text)))
	c.cfg.logger.Warn(text)
}

// warnOfIgnoredValues warns of the broker configs with which Kafka would not start. Earlier releases started with them,
// so they are no errors. It also warns of the unknown configs that Strict skips.
func (c *Cluster) warnOfIgnoredValues() {
	if c.configs.MaxConnectionsPerIP == 0 && len(c.configs.MaxConnectionsByIP) == 0 {
		c.warn("max.connections.per.ip=0 is ignored, because max.connections.per.ip.overrides names no IP address")
	}
	const protocols = "group.coordinator.rebalance.protocols"
	given, _ := parseKeyValues(c.cfg.brokerSettings) // resolve has checked them
	if list, ok := given[protocols]; ok && !strings.Contains(list, "classic") {
		c.warn("%s=%q lacks classic, without which Kafka does not start; that protocol stays on", protocols, list)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if c.cfg.skipsUnknown(name) {
			c.warn("a broker config is ignored, as in Kafka: %v", metadata.ValidateBrokerConfig(name, ""))
		}
	}
	if c.security != nil {
		for _, text := range c.security.config.Warnings {
			c.warn("%s", text)
		}
	}
}

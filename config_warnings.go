package brokersim

import "strings"

// warnOfIgnoredValues warns of the broker configs with which Kafka would not start. Earlier releases started with them,
// so they are no errors.
func (c *Cluster) warnOfIgnoredValues() {
	if c.configs.MaxConnectionsPerIP == 0 && len(c.configs.MaxConnectionsByIP) == 0 {
		c.warn("max.connections.per.ip=0 is ignored, because max.connections.per.ip.overrides names no IP address")
	}
	const protocols = "group.coordinator.rebalance.protocols"
	given, _ := parseKeyValues(c.cfg.brokerSettings) // resolve has checked them
	if list, ok := given[protocols]; ok && !strings.Contains(list, "classic") {
		c.warn("%s=%q lacks classic, without which Kafka does not start; that protocol stays on", protocols, list)
	}
	if c.security != nil {
		for _, text := range c.security.config.Warnings {
			c.warn("%s", text)
		}
	}
}

package brokersim

// warnOfIgnoredValues warns of the broker configs with which Kafka would not start. Earlier releases started with them,
// so they are no errors.
func (c *Cluster) warnOfIgnoredValues() {
	if c.configs.MaxConnectionsPerIP == 0 && len(c.configs.MaxConnectionsByIP) == 0 {
		c.warn("max.connections.per.ip=0 is ignored, because max.connections.per.ip.overrides names no IP address")
	}
}

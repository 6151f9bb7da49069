package metadata

// This file keeps a limit of 0 on connections from locking every client out. Earlier releases stored such values without
// obeying them, so the Raft state machine still accepts them. The active coordinator rejects new ones, and brokers ignore
// stored ones.

import (
	"cmp"
	"fmt"
)

const perIP, perIPOverrides = "max.connections.per.ip", "max.connections.per.ip.overrides"

// applyDynamic sets the dynamic configs of each layer in turn. A limit of 0 on connections leaves the previous value in
// force, apart from max.connections.per.ip with overrides. It reports whether that config lacks them.
func (c *BrokerConfig) applyDynamic(layers ...map[string]string) (lacksOverrides bool) {
	ofAddress := c.MaxConnectionsPerIP
	for _, layer := range layers {
		total, rate := c.MaxConnections, c.MaxConnectionRate
		for name, value := range layer {
			_ = c.set(name, value) // it was checked when it was set
		}
		c.MaxConnections, c.MaxConnectionRate = cmp.Or(c.MaxConnections, total), cmp.Or(c.MaxConnectionRate, rate)
		ofAddress = cmp.Or(c.MaxConnectionsPerIP, ofAddress)
	}
	if lacksOverrides = c.MaxConnectionsPerIP == 0 && len(c.MaxConnectionsByIP) == 0; lacksOverrides {
		c.MaxConnectionsPerIP = ofAddress
	}
	return lacksOverrides
}

// CheckConnectionLimits returns ErrInvalidRequest if a change of broker configs in im would leave a broker without any
// client connection. Other faults of the change are left to [ResourceChange.Alter].
func (c *BrokerConfig) CheckConnectionLimits(im *Image, change ResourceChange) error {
	was := im.Configs(change.ConfigResource)
	configs, _ := change.Alter(was)
	if configs == nil {
		return nil
	}
	for _, name := range []string{"max.connections", "max.connection.creation.rate"} {
		if value := configs[name]; value != was[name] && formatValue(IntConfig, value) == "0" {
			return fmt.Errorf("%w: %s=0 would lock every client out; set at least 1, or delete the config", ErrInvalidRequest, name)
		}
	}
	if configs[perIP] == was[perIP] && configs[perIPOverrides] == was[perIPOverrides] {
		return nil
	}
	for _, b := range im.Brokers() {
		layers := map[ConfigResource]map[string]string{AllBrokers: im.Configs(AllBrokers), BrokerResource(b.ID): im.Configs(BrokerResource(b.ID))}
		if _, applies := layers[change.ConfigResource]; !applies {
			continue
		}
		layers[change.ConfigResource] = configs
		if after := *cmp.Or(c.options, c); after.applyDynamic(layers[AllBrokers], layers[BrokerResource(b.ID)]) {
			return fmt.Errorf("%w: %s=0 would lock every client out of broker %d; it needs an IP address in %s", ErrInvalidRequest, perIP, b.ID, perIPOverrides)
		}
	}
	return nil
}

package metadata

import (
	"fmt"
	"strconv"
	"strings"
)

// A fallback is a static broker config that supplies the value of a target config if the target is not set, as
// log.retention.hours does for log.retention.ms.
type fallback struct {
	name, target string
	millis       int64 // milliseconds per unit of the fallback; every target is in milliseconds
}

// fallbacks are in Kafka's order of precedence.
var fallbacks = []fallback{
	{"log.retention.minutes", "log.retention.ms", 60_000},
	{"log.retention.hours", "log.retention.ms", 3_600_000},
	{"log.roll.hours", "log.roll.ms", 3_600_000},
	{"log.roll.jitter.hours", "log.roll.jitter.ms", 3_600_000},
	{"log.flush.scheduler.interval.ms", "log.flush.interval.ms", 1},
}

// fallbackFor returns the target of the named fallback, or "" if the config is not a fallback.
func fallbackFor(name string) string {
	for _, f := range fallbacks {
		if f.name == name {
			return f.target
		}
	}
	return ""
}

// convert converts a valid value of the fallback to milliseconds. A negative time becomes -1, which means no limit.
func (f fallback) convert(value string) string {
	n, _ := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	return strconv.FormatInt(max(-1, n*f.millis), 10)
}

// applyFallbacks sets each target that was not given explicitly from its first fallback that was.
func (c *BrokerConfig) applyFallbacks() error {
	done := map[string]bool{}
	for _, f := range fallbacks {
		if !c.given[f.name] || c.given[f.target] || done[f.target] {
			continue
		}
		done[f.target], c.values[f.target] = true, f.convert(c.values[f.name])
		if err := c.set(f.target, c.values[f.target]); err != nil {
			return fmt.Errorf("%w; %s gives it this value", err, f.name)
		}
	}
	return nil
}

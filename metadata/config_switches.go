package metadata

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// switchConfigDefs is the table of the configs that turn a feature off, or limit requests and connections. The dynamic
// ones were stored before they had an effect, so each must accept exactly the values of its line in configs_kafka.txt.
var switchConfigDefs = ofKafka4(slices.Concat(
	topicConfig("max.decompressed.message.bytes", "max.decompressed.message.bytes", integers[int](IntConfig, 1, maxInt-8), "2147483639",
		func(c *TopicConfig) *int { return &c.MaxDecompressedBytes },
		"The largest record in a compressed batch, after decompression."),
	brokerConfig("delete.topic.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.DeleteTopics },
		"Whether topics can be deleted."),
	brokerConfig("log.cleaner.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.Cleaner },
		"Whether logs are compacted."),
	brokerConfig("controlled.shutdown.enable", booleans, "true",
		func(c *BrokerConfig) *bool { return &c.ControlledShutdown },
		"Whether a broker hands over its partitions before it stops."),
	brokerConfig("group.coordinator.rebalance.protocols", rebalanceProtocols, "classic,consumer,streams",
		func(c *BrokerConfig) *bool { return &c.ConsumerProtocol },
		"The protocols that groups may use. Only the feature share.version turns share groups off."),
	brokerConfig("fetch.max.bytes", integers[int](IntConfig, 1024, maxInt), "57671680",
		func(c *BrokerConfig) *int { return &c.FetchMaxBytes },
		"The most bytes of records in the response to a fetch, apart from its first batch."),
	brokerConfig("max.incremental.fetch.session.cache.slots", integers[int](IntConfig, 0, maxInt), "1000",
		func(c *BrokerConfig) *int { return &c.FetchSessionSlots },
		"How many fetch sessions the clients of one broker can have."),
	brokerConfig("max.request.partition.size.limit", integers[int](IntConfig, 1, maxInt), "2000",
		func(c *BrokerConfig) *int { return &c.MaxDescribedPartitions },
		"The most partitions in one response to DescribeTopicPartitions."),
	brokerConfig("offsets.commit.timeout.ms", millis(IntConfig, 1), "5000",
		func(c *BrokerConfig) *time.Duration { return &c.OffsetsCommitTimeout },
		"How long a write to __consumer_offsets waits for its replicas."),
	brokerConfig("quota.window.num", integers[int](IntConfig, 1, maxInt), "11",
		func(c *BrokerConfig) *int { return &c.QuotaWindows },
		"An idle client may use the quota of this many windows, less one, at once."),
	brokerConfig("quota.window.size.seconds", durations(IntConfig, time.Second, 1), "1",
		func(c *BrokerConfig) *time.Duration { return &c.QuotaWindow },
		"The length of such a window."),
	brokerConfig("controller.quota.window.num", integers[int](IntConfig, 1, maxInt), "11",
		func(c *BrokerConfig) *int { return &c.MutationWindows },
		"An idle client may use the controller_mutation_rate of this many windows at once."),
	brokerConfig("controller.quota.window.size.seconds", durations(IntConfig, time.Second, 1), "1",
		func(c *BrokerConfig) *time.Duration { return &c.MutationWindow },
		"The length of such a window."),
	onlyIfSet(internal(brokerConfig("producer.id.expiration.check.interval.ms", millis(IntConfig, 1), "600000",
		func(c *BrokerConfig) *time.Duration { return &c.ProducerIDCheck },
		"How often producers are checked for expiry. Unless it is set, appends also check them."))),
	onlyIfSet(brokerConfig("connections.max.idle.ms", idleMillis, "600000",
		func(c *BrokerConfig) *time.Duration { return &c.MaxIdle },
		"Time after which an idle client connection is closed; negative means never. The default applies only with Strict.")),
	dynamic(brokerConfig("max.connections", integers[int](IntConfig, 0, maxInt), "2147483647",
		func(c *BrokerConfig) *int { return &c.MaxConnections },
		"The most client connections of a broker. A further one waits.")),
	dynamic(brokerConfig("max.connections.per.ip", integers[int](IntConfig, 0, maxInt), "2147483647",
		func(c *BrokerConfig) *int { return &c.MaxConnectionsPerIP },
		"The most connections to a broker from one address. A further one is closed.")),
	dynamic(brokerConfig("max.connections.per.ip.overrides", addressLimits, "",
		func(c *BrokerConfig) *map[netip.Addr]int { return &c.MaxConnectionsByIP },
		"Replaces max.connections.per.ip for some addresses, as in 127.0.0.1:200,10.0.0.7:5.")),
	dynamic(brokerConfig("max.connection.creation.rate", integers[int](IntConfig, 0, maxInt), "2147483647",
		func(c *BrokerConfig) *int { return &c.MaxConnectionRate },
		"The most new client connections of a broker in a second. A further one waits.")),
))

// onlyIfSet marks a config whose field stays zero unless the user sets the config.
func onlyIfSet(defs []ConfigDef) []ConfigDef {
	defs[0].onlyIfSet = true
	return defs
}

// internal marks a config that is described only where it is set.
func internal(defs []ConfigDef) []ConfigDef {
	defs[0].Internal = true
	return defs
}

// rebalanceProtocols parses group.coordinator.rebalance.protocols; true means that the list has consumer.
var rebalanceProtocols = valueParser[bool]{typ: ListConfig, accepts: "any of classic, consumer, share and streams", parse: func(s string) (bool, bool) {
	_, known := oneOfParser(ListConfig, "classic|consumer|share|streams").parse(s)
	return slices.Contains(splitList(s), "consumer"), known
}}

// idleMillis parses connections.max.idle.ms. The result is never 0, and can be added to the current time.
var idleMillis = valueParser[time.Duration]{typ: LongConfig, accepts: describeRange(math.MinInt64, maxLong), parse: func(s string) (time.Duration, bool) {
	const century = 100 * 365 * 24 * time.Hour
	d, ok := millis(LongConfig, math.MinInt64).parse(s)
	if d == 0 {
		d = time.Millisecond
	}
	return min(d, century), ok
}}

// addressLimits parses a list of address:count. It resolves no host name but localhost, and skips what it cannot parse.
var addressLimits = valueParser[map[netip.Addr]int]{typ: StringConfig, accepts: texts.accepts, parse: func(s string) (map[netip.Addr]int, bool) {
	limits := map[netip.Addr]int{}
	for _, item := range splitList(s) {
		colon := strings.LastIndex(item, ":")
		host := strings.Trim(item[:max(colon, 0)], " []")
		if host == "localhost" {
			host = "127.0.0.1"
		}
		ip, badIP := netip.ParseAddr(host)
		if n, err := strconv.Atoi(strings.TrimSpace(item[colon+1:])); err == nil && badIP == nil {
			limits[ip.Unmap()] = n
		}
	}
	return limits, true
}}

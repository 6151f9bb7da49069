package answers

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// These are the resource types that have configs.
const onTopic, onBroker, onLogger, onMetrics, onGroup kmsg.ConfigResourceType = 2, 4, 8, 16, 32

func configs() []Case {
	const size, rate, held = "message.max.bytes", "leader.replication.throttled.rate", "leader.replication.throttled.replicas"
	large := batchtest.NewBatch(strings.Repeat("x", 3000))
	return []Case{
		{Name: "a config of one broker", Given: filled("layered", on{2, 1}), Ask: requests(to(2, alter(change(onBroker, "2", size+"=2000"))), to(2, describe(onBroker, "2", size)))},
		{Name: "a topic as each of its brokers describes it", Ask: requests(describe(onTopic, "layered", "max.message.bytes"), to(2, describe(onTopic, "layered", "max.message.bytes")))},
		{Name: "a batch that is too large for one broker", Ask: requests(to(2, write("layered", large)))},
		{Name: "a topic's config before its broker's", Ask: requests(
			alter(change(onTopic, "layered", "max.message.bytes=4000")), to(2, describe(onTopic, "layered", "max.message.bytes")), to(2, write("layered", large)))},
		{Name: "configs of another broker", Ask: requests(describe(onBroker, "2", size), alter(change(onBroker, "2", size+"=1000")))},
		{Name: "a broker's config that is deleted", Ask: requests(to(2, unset(onBroker, "2", size)), to(2, describe(onBroker, "2", size)))},
		{Name: "DescribeConfigs of all brokers", Ask: requests(to(3, describe(onBroker, "", size)))},
		{Name: "a default that is deleted", Ask: requests(unset(onBroker, "", size), describe(onBroker, "1", size))},
		{Name: "a broker's config with a bad value", Ask: requests(alter(change(onBroker, "1", size+"=soon")), alter(change(onBroker, "", size+"=-5")))},
		{Name: "a broker's config that nobody knows", Ask: requests(alter(change(onBroker, "1", "no.such.config=1")), unset(onBroker, "1", "no.such.config"))},
		{Name: "a config that is read only", Ask: requests(describe(onBroker, "1", "auto.leader.rebalance.enable"), alter(change(onBroker, "", "auto.leader.rebalance.enable=true")))},
		{Name: "DescribeConfigs of a broker's rack", Ask: requests(describe(onBroker, "1", "broker.rack"))},
		{Name: "min.insync.replicas of one broker", Ask: requests(alter(change(onBroker, "1", "min.insync.replicas=2")))},
		{Name: "min.insync.replicas of all brokers, deleted", Ask: requests(unset(onBroker, "", "min.insync.replicas"))},
		{Name: "a rate of replication", Ask: requests(alter(change(onBroker, "1", rate+"=1000")), unset(onBroker, "1", rate))},
		{Name: "a rate of replication below 0", Ask: requests(alter(change(onBroker, "1", rate+"=-1")))},
		{Name: "throttled replicas, added and taken away", Ask: requests(
			operate(kmsg.IncrementalAlterConfigOpAppend, change(onTopic, "layered", held+"=0:1,0:2")),
			operate(kmsg.IncrementalAlterConfigOpSubtract, change(onTopic, "layered", held+"=0:1")), describe(onTopic, "layered", held))},
		{Name: "throttled replicas that make no sense", Ask: requests(alter(change(onTopic, "layered", held+"=all")), alter(change(onTopic, "layered", held+"=*,0:1")))},
		{Name: "AlterConfigs that cannot be", Ask: requests(replace("nothing", "retention.ms=1"), replace("layered", "retention.ms=soon"), replace("layered", "no.such.config=1"))},

		{Name: "ListConfigResources of brokers", Ask: requests(listResources(onBroker))},
		{Name: "ListConfigResources of topics", Vague: []string{"ConfigResources"}, Ask: requests(listResources(onTopic))},
		{Name: "ListConfigResources of loggers", Ask: requests(listResources(onLogger))},
		{Name: "ListConfigResources of groups and subscriptions", Ask: requests(listResources(onGroup, onMetrics), version(0, listResources()))},
		{Name: "ListConfigResources of an unknown type", Ask: requests(listResources(99))},
		{Name: "DescribeConfigs of an unknown type", Ask: requests(describe(99, "x"))},
		{Name: "DescribeConfigs of a logger that does not exist", Ask: requests(describe(onLogger, "1", "no.such.logger"))},
		{Name: "DescribeConfigs of another broker's loggers", Ask: requests(describe(onLogger, "2"), describe(onLogger, ""))},
		{Name: "IncrementalAlterConfigs of a logger that does not exist", Ask: requests(alter(change(onLogger, "1", "no.such.logger=DEBUG")))},
		{Name: "DescribeConfigs of a group", Ask: requests(describe(onGroup, "g", "consumer.session.timeout.ms"))},
		{Name: "DescribeConfigs of a subscription", Ask: requests(describe(onMetrics, "s"))},
		{Name: "DescribeConfigs of a group and a subscription without names", Ask: requests(describe(onGroup, ""), describe(onMetrics, ""))},
		{Name: "IncrementalAlterConfigs of a group", Ask: requests(alter(change(onGroup, "g", "consumer.session.timeout.ms=50000")))},
		{Name: "IncrementalAlterConfigs of a group, with an unknown config", Ask: requests(alter(change(onGroup, "g", "no.such.config=1")))},
		{Name: "IncrementalAlterConfigs of a subscription", Ask: requests(alter(change(onMetrics, "s", "interval.ms=1000")))},
		{Name: "IncrementalAlterConfigs of a subscription, with an unknown config", Ask: requests(alter(change(onMetrics, "s", "no.such.config=1")))},
	}
}

func operate(op kmsg.IncrementalAlterConfigOp, r kmsg.IncrementalAlterConfigsRequestResource) kmsg.Request {
	for i := range r.Configs {
		r.Configs[i].Op = op
	}
	return alter(r)
}

func unset(kind kmsg.ConfigResourceType, name string, configs ...string) kmsg.Request {
	return operate(kmsg.IncrementalAlterConfigOpDelete, change(kind, name, configs...))
}

func listResources(kinds ...kmsg.ConfigResourceType) *kmsg.ListConfigResourcesRequest {
	req := &kmsg.ListConfigResourcesRequest{Version: 1}
	for _, kind := range kinds {
		req.ResourceTypes = append(req.ResourceTypes, int8(kind))
	}
	return req
}

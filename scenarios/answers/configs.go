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
		{Name: "a config of one broker", Given: createFilledTopic("layered", on{2, 1}), Ask: requests(to(2, incrementalAlter(configChange(onBroker, "2", size+"=2000"))), to(2, describeConfigsRequest(onBroker, "2", size)))},
		{Name: "a topic as each of its brokers describes it", Ask: requests(describeConfigsRequest(onTopic, "layered", "max.message.bytes"), to(2, describeConfigsRequest(onTopic, "layered", "max.message.bytes")))},
		{Name: "a batch that is too large for one broker", Ask: requests(to(2, produceRequest("layered", large)))},
		{Name: "a topic's config before its broker's", Ask: requests(
			incrementalAlter(configChange(onTopic, "layered", "max.message.bytes=4000")), to(2, describeConfigsRequest(onTopic, "layered", "max.message.bytes")), to(2, produceRequest("layered", large)))},
		{Name: "configs of another broker", Ask: requests(describeConfigsRequest(onBroker, "2", size), incrementalAlter(configChange(onBroker, "2", size+"=1000")))},
		{Name: "a broker's config that is deleted", Ask: requests(to(2, deleteConfigs(onBroker, "2", size)), to(2, describeConfigsRequest(onBroker, "2", size)))},
		{Name: "DescribeConfigs of all brokers", Ask: requests(to(3, describeConfigsRequest(onBroker, "", size)))},
		{Name: "a default that is deleted", Ask: requests(deleteConfigs(onBroker, "", size), describeConfigsRequest(onBroker, "1", size))},
		{Name: "a broker's config with a bad value", Ask: requests(incrementalAlter(configChange(onBroker, "1", size+"=soon")), incrementalAlter(configChange(onBroker, "", size+"=-5")))},
		{Name: "a broker's config that nobody knows", Ask: requests(incrementalAlter(configChange(onBroker, "1", "no.such.config=1")), deleteConfigs(onBroker, "1", "no.such.config"))},
		{Name: "a config that is read only", Ask: requests(describeConfigsRequest(onBroker, "1", "auto.leader.rebalance.enable"), incrementalAlter(configChange(onBroker, "", "auto.leader.rebalance.enable=true")))},
		{Name: "DescribeConfigs of a broker's rack", Ask: requests(describeConfigsRequest(onBroker, "1", "broker.rack"))},
		{Name: "min.insync.replicas of one broker", Ask: requests(incrementalAlter(configChange(onBroker, "1", "min.insync.replicas=2")))},
		{Name: "min.insync.replicas of all brokers, deleted", Ask: requests(deleteConfigs(onBroker, "", "min.insync.replicas"))},
		{Name: "a rate of replication", Ask: requests(incrementalAlter(configChange(onBroker, "1", rate+"=1000")), deleteConfigs(onBroker, "1", rate))},
		{Name: "a rate of replication below 0", Ask: requests(incrementalAlter(configChange(onBroker, "1", rate+"=-1")))},
		{Name: "throttled replicas, added and taken away", Ask: requests(
			alterWithOp(kmsg.IncrementalAlterConfigOpAppend, configChange(onTopic, "layered", held+"=0:1,0:2")),
			alterWithOp(kmsg.IncrementalAlterConfigOpSubtract, configChange(onTopic, "layered", held+"=0:1")), describeConfigsRequest(onTopic, "layered", held))},
		{Name: "throttled replicas that make no sense", Ask: requests(incrementalAlter(configChange(onTopic, "layered", held+"=all")), incrementalAlter(configChange(onTopic, "layered", held+"=*,0:1")))},
		{Name: "AlterConfigs that cannot be", Ask: requests(replaceConfigs("nothing", "retention.ms=1"), replaceConfigs("layered", "retention.ms=soon"), replaceConfigs("layered", "no.such.config=1"))},

		{Name: "ListConfigResources of brokers", Ask: requests(listResources(onBroker))},
		{Name: "ListConfigResources of topics", Vague: []string{"ConfigResources"}, Ask: requests(listResources(onTopic))},
		{Name: "ListConfigResources of loggers", Ask: requests(listResources(onLogger))},
		{Name: "ListConfigResources of groups and subscriptions", Ask: requests(listResources(onGroup, onMetrics), version(0, listResources()))},
		{Name: "ListConfigResources of an unknown type", Ask: requests(listResources(99))},
		{Name: "DescribeConfigs of an unknown type", Ask: requests(describeConfigsRequest(99, "x"))},
		{Name: "DescribeConfigs of a logger that does not exist", Ask: requests(describeConfigsRequest(onLogger, "1", "no.such.logger"))},
		{Name: "DescribeConfigs of another broker's loggers", Ask: requests(describeConfigsRequest(onLogger, "2"), describeConfigsRequest(onLogger, ""))},
		{Name: "IncrementalAlterConfigs of a logger that does not exist", Ask: requests(incrementalAlter(configChange(onLogger, "1", "no.such.logger=DEBUG")))},
		{Name: "DescribeConfigs of a group", Ask: requests(describeConfigsRequest(onGroup, "g", "consumer.session.timeout.ms"))},
		{Name: "DescribeConfigs of a subscription", Ask: requests(describeConfigsRequest(onMetrics, "s"))},
		{Name: "DescribeConfigs of a group and a subscription without names", Ask: requests(describeConfigsRequest(onGroup, ""), describeConfigsRequest(onMetrics, ""))},
		{Name: "IncrementalAlterConfigs of a group", Ask: requests(incrementalAlter(configChange(onGroup, "g", "consumer.session.timeout.ms=50000")))},
		{Name: "IncrementalAlterConfigs of a group, with an unknown config", Ask: requests(incrementalAlter(configChange(onGroup, "g", "no.such.config=1")))},
		{Name: "IncrementalAlterConfigs of a subscription", Ask: requests(incrementalAlter(configChange(onMetrics, "s", "interval.ms=1000")))},
		{Name: "IncrementalAlterConfigs of a subscription, with an unknown config", Ask: requests(incrementalAlter(configChange(onMetrics, "s", "no.such.config=1")))},
	}
}

func alterWithOp(op kmsg.IncrementalAlterConfigOp, r kmsg.IncrementalAlterConfigsRequestResource) kmsg.Request {
	for i := range r.Configs {
		r.Configs[i].Op = op
	}
	return incrementalAlter(r)
}

func deleteConfigs(kind kmsg.ConfigResourceType, name string, configs ...string) kmsg.Request {
	return alterWithOp(kmsg.IncrementalAlterConfigOpDelete, configChange(kind, name, configs...))
}

func listResources(kinds ...kmsg.ConfigResourceType) *kmsg.ListConfigResourcesRequest {
	req := &kmsg.ListConfigResourcesRequest{Version: 1}
	for _, kind := range kinds {
		req.ResourceTypes = append(req.ResourceTypes, int8(kind))
	}
	return req
}

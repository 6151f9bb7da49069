package answers

import "github.com/twmb/franz-go/pkg/kmsg"

func admin() []Case {
	as := func(req *kmsg.IncrementalAlterConfigsRequest, ops ...kmsg.IncrementalAlterConfigOp) *kmsg.IncrementalAlterConfigsRequest {
		for i, op := range ops {
			req.Resources[0].Configs[i].Op = op
		}
		return req
	}
	const remove, add = kmsg.IncrementalAlterConfigOpDelete, kmsg.IncrementalAlterConfigOpAppend
	checked := incrementalAlter(configChange(onTopic, "set", "max.message.bytes=9000"))
	checked.ValidateOnly = true
	var described []kmsg.Request
	for _, name := range []string{"set", "added", "given-back", "replaced"} {
		described = append(described, describeConfigsRequest(onTopic, name, "max.message.bytes", "cleanup.policy"))
	}
	return []Case{
		{Name: "IncrementalAlterConfigs of a topic", Given: topic("set"), Ask: requests(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=3000")))},
		{Name: "IncrementalAlterConfigs, to be checked only", Ask: requests(checked)},
		{Name: "IncrementalAlterConfigs that adds to a list", Given: topic("added"), Ask: requests(as(incrementalAlter(configChange(onTopic, "added", "cleanup.policy=compact")), add))},
		{Name: "IncrementalAlterConfigs that adds to a number", Ask: requests(as(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=2000")), add))},
		{Name: "IncrementalAlterConfigs that gives back the default", Given: topic("given-back", "max.message.bytes=3000"),
			Ask: requests(as(incrementalAlter(configChange(onTopic, "given-back", "max.message.bytes", "no.such.config")), remove, remove))},
		{Name: "IncrementalAlterConfigs without a value", Ask: requests(incrementalAlter(configChange(onTopic, "set", "max.message.bytes")))},
		{Name: "IncrementalAlterConfigs with an unknown operation", Ask: requests(as(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=1000")), 7))},
		{Name: "IncrementalAlterConfigs that cannot be", Ask: requests(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=soon"), configChange(onTopic, "nothing", "max.message.bytes=1000"),
			configChange(onTopic, "nothing2", "max.message.bytes=soon"), configChange(onBroker, "7", "message.max.bytes=1000"), configChange(onBroker, "one", "message.max.bytes=1000"),
			configChange(onBroker, "1", "num.partitions=3"), configChange(99, "set", "max.message.bytes=1000")))},
		{Name: "IncrementalAlterConfigs of the same topic twice", Ask: requests(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=1000"), configChange(onTopic, "set", "segment.ms=1000")))},
		{Name: "IncrementalAlterConfigs of the same config twice", Ask: requests(incrementalAlter(configChange(onTopic, "set", "max.message.bytes=1000", "max.message.bytes=2000")))},
		{Name: "IncrementalAlterConfigs of all brokers", Ask: requests(incrementalAlter(configChange(onBroker, "", "message.max.bytes=5000")))},
		{Name: "AlterConfigs, which replaces", Given: topic("replaced", "max.message.bytes=3000"), Ask: requests(replaceConfigs("replaced", "cleanup.policy=compact"))},

		{Name: "CreatePartitions", Given: topic("grown"), Ask: requests(createPartitions("grown", 2, 2), createPartitions("grown", 3, 3), askMetadata(false, "grown"))},
		{Name: "CreatePartitions that adds nothing", Ask: requests(createPartitions("grown", 3), createPartitions("grown", 2), createPartitions("grown", 0), createPartitions("grown", -1))},
		{Name: "CreatePartitions of an unknown topic", Ask: requests(createPartitions("nothing", 3))},
		{Name: "CreatePartitions with replicas", Ask: requests(createPartitions("grown", 5, 1), createPartitions("grown", 4, 7), createPartitions("grown", 4, 1))},

		{Name: "DescribeTopicPartitions", Ask: requests(describePartitions(2, "grown", "set"), describePartitions(100, "nothing"), describePartitions(0, ".."))},
		{Name: "DescribeTopicPartitions from a topic that is not asked for", Ask: requests(withCursor(describePartitions(2, "grown"), "set", 0), withCursor(describePartitions(2, "grown"), "grown", -1))},
		{Name: "AlterReplicaLogDirs to a directory that does not exist", Ask: requests(moveLog("/elsewhere", "grown", 0))},
		{Name: "DescribeConfigs after all these changes", Ask: described},
	}
}

func configChange(kind kmsg.ConfigResourceType, name string, configs ...string) kmsg.IncrementalAlterConfigsRequestResource {
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kind, name
	for _, config := range configs {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Value = splitConfig(config)
		r.Configs = append(r.Configs, c)
	}
	return r
}

func incrementalAlter(changes ...kmsg.IncrementalAlterConfigsRequestResource) *kmsg.IncrementalAlterConfigsRequest {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Version, req.Resources = 1, changes
	return req
}

func replaceConfigs(topic string, configs ...string) *kmsg.AlterConfigsRequest {
	req, r := kmsg.NewPtrAlterConfigsRequest(), kmsg.NewAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	for _, config := range configs {
		c := kmsg.NewAlterConfigsRequestResourceConfig()
		c.Name, c.Value = splitConfig(config)
		r.Configs = append(r.Configs, c)
	}
	req.Version, req.Resources = 2, append(req.Resources, r)
	return req
}

// createPartitions returns a CreatePartitions request for a total of count partitions. If replicas are given, it
// assigns one new partition to them.
func createPartitions(topic string, count int32, replicas ...int32) *kmsg.CreatePartitionsRequest {
	req, t := kmsg.NewPtrCreatePartitionsRequest(), kmsg.NewCreatePartitionsRequestTopic()
	t.Topic, t.Count = topic, count
	if len(replicas) > 0 {
		t.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: replicas}}
	}
	req.Version, req.TimeoutMillis, req.Topics = 3, 5000, append(req.Topics, t)
	return req
}

func describePartitions(limit int32, topics ...string) *kmsg.DescribeTopicPartitionsRequest {
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	req.ResponsePartitionLimit = limit
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	return req
}

func withCursor(req *kmsg.DescribeTopicPartitionsRequest, topic string, partition int32) *kmsg.DescribeTopicPartitionsRequest {
	req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: topic, Partition: partition}
	return req
}

func moveLog(dir, topic string, partition int32) *kmsg.AlterReplicaLogDirsRequest {
	req := kmsg.NewPtrAlterReplicaLogDirsRequest()
	req.Version = 2
	req.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{partition}}}}}
	return req
}

package answers

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func topics() []Case {
	long := strings.Repeat("x", 250)
	return []Case{
		{Name: "Metadata of an unknown topic, which creates it", Ask: requests(askMetadata(true, "made"))},
		{Name: "Metadata of an unknown topic, which may not create it", Ask: requests(askMetadata(false, "unmade"))},
		{Name: "Metadata of names that no topic can have", Ask: requests(askMetadata(true, "", "..", "a/b", long))},
		{Name: "Metadata of an unknown topic id", Ask: requests(byID())},
		{Name: "Metadata of no topics", Ask: requests(askMetadata(true))},

		{Name: "CreateTopics", Ask: requests(version(7, createTopics(newTopic("sized", 3, 1, "retention.ms=1000"))))},
		{Name: "CreateTopics with defaults for both numbers", Ask: requests(createTopics(newTopic("unsized", -1, -1)))},
		{Name: "CreateTopics of a topic that exists", Ask: requests(createTopics(newTopic("sized", 3, 1)))},
		{Name: "CreateTopics of the same topic twice", Ask: requests(createTopics(newTopic("twice", 1, 1), newTopic("twice", 1, 1)))},
		{Name: "CreateTopics with a name that differs in a dot", Given: topic("one.name"), Ask: requests(createTopics(newTopic("one_name", 1, 1)))},
		{Name: "CreateTopics with names that no topic can have", Ask: requests(createTopics(newTopic("", 1, 1), newTopic("..", 1, 1), newTopic("a/b", 1, 1), newTopic(long, 1, 1)))},
		{Name: "CreateTopics with numbers that make no sense", Ask: requests(
			createTopics(newTopic("bad0", 0, 1), newTopic("bad1", -2, 1), newTopic("bad2", 1, 0), newTopic("bad3", 1, -2), newTopic("bad4", 1, 4)))},
		{Name: "CreateTopics with configs that make no sense", Ask: requests(
			createTopics(newTopic("bad5", 1, 1, "no.such.config=1"), newTopic("bad6", 1, 1, "retention.ms=soon"), newTopic("bad7", 1, 1, "cleanup.policy=burn"),
				newTopic("bad8", 1, 1, "retention.ms"), newTopic("bad9", 1, 1, "min.insync.replicas=0")))},
		{Name: "CreateTopics, to be checked only", Ask: requests(onlyChecked(createTopics(newTopic("checked", 1, 1))), askMetadata(false, "checked"))},

		{Name: "DeleteTopics of an unknown topic", Ask: requests(deleteTopics("nothing"))},
		{Name: "DeleteTopics of the same topic twice", Given: topic("burnt"), Ask: requests(deleteTopics("burnt", "burnt"))},
		{Name: "DeleteTopics of names that no topic can have", Ask: requests(deleteTopics("", ".."))},

		{Name: "DescribeConfigs of a topic", Given: topic("described", "retention.ms=1000"),
			Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeTopic, "described", "cleanup.policy", "max.message.bytes", "compression.type", "segment.bytes", "min.cleanable.dirty.ratio"))},
		{Name: "DescribeConfigs of a config that the topic has", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeTopic, "described", "retention.ms"))},
		{Name: "DescribeConfigs of min.insync.replicas", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeTopic, "described", "min.insync.replicas"))},
		{Name: "DescribeConfigs of a config that does not exist", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeTopic, "described", "no.such.config"))},
		{Name: "DescribeConfigs of an unknown topic", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeTopic, "nothing"))},
		{Name: "DescribeConfigs of a broker that does not exist", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeBroker, "7"))},
		{Name: "DescribeConfigs of a broker without a number", Ask: requests(describeConfigsRequest(kmsg.ConfigResourceTypeBroker, "one"))},
	}
}

func onlyChecked(req *kmsg.CreateTopicsRequest) *kmsg.CreateTopicsRequest {
	req.ValidateOnly = true
	return req
}

// someID is a topic id that no topic has.
var someID = [16]byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}

func byID() *kmsg.MetadataRequest {
	req := askMetadata(false)
	t := kmsg.NewMetadataRequestTopic()
	t.TopicID = someID
	req.Topics = append(req.Topics, t)
	return req
}

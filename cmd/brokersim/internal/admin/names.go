package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// connectTo connects, and makes sure that the topics exist.
func (c *call) connectTo(i accessMode, topics ...string) error {
	if err := c.connect(i); err != nil {
		return err
	}
	return c.checkTopics(topics)
}

// checkTopics returns an error unless every topic exists and the user may describe it.
func (c *call) checkTopics(topics []string) error {
	return cmp.Or(c.checkTopicsAllowed(topics), checkExist("topic", topics, c.meta.Topics.Names()))
}

// checkTopicsAllowed returns an error if the user may not describe one of the topics. A broker leaves such a topic out of
// its list, and says why only if it is asked for the topic by name.
func (c *call) checkTopicsAllowed(topics []string) error {
	req := kmsg.NewPtrMetadataRequest() // it creates no topic
	for _, name := range topics {
		if !c.meta.Topics.Has(name) {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
	}
	if req.Topics == nil {
		return nil
	}
	resp, err := req.RequestWith(c.ctx, c.client.SeedBrokers()[0])
	if err != nil {
		return requestError("fetch metadata", err, "")
	}
	for _, t := range resp.Topics {
		if t.ErrorCode == kerr.TopicAuthorizationFailed.Code && t.Topic != nil {
			return errForbidden("topic", *t.Topic, kerr.TopicAuthorizationFailed)
		}
	}
	return nil
}

// checkGroupAllowed is like checkTopicsAllowed. Every broker checks the right before it checks that it is the group coordinator.
func (c *call) checkGroupAllowed(group string) error {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = []string{group}
	resp, err := req.RequestWith(c.ctx, c.client.SeedBrokers()[0])
	if err == nil && len(resp.Groups) > 0 && resp.Groups[0].ErrorCode == kerr.GroupAuthorizationFailed.Code {
		return errForbidden("group", group, kerr.GroupAuthorizationFailed)
	}
	return requestError("describe the group", err, "")
}

func errForbidden(kind, name string, code *kerr.Error) error {
	return fmt.Errorf("this user may not describe the %s %.80q, whether or not it exists (%s); grant the right, or log in as another user", kind, name, code.Message)
}

// checkExist returns an error unless every typed name is in names. It is case-sensitive, because "Orders" and "orders"
// can both be topics.
func checkExist(kind string, typed, names []string) error {
	for _, name := range typed {
		if !slices.Contains(names, name) {
			return fmt.Errorf("there is no %s %.80q%s", kind, name, hint(name, names, kind+" list"))
		}
	}
	return nil
}

func (c *call) checkPartitions(topic string, partitions ...int32) error {
	all := c.meta.Topics[topic].Partitions
	for _, p := range partitions {
		if _, ok := all[p]; !ok {
			return fmt.Errorf("%s has no partition %d; it has 0 to %d", topic, p, len(all)-1)
		}
	}
	return nil
}

// knownBrokers returns the brokers that are up or have replicas.
func (c *call) knownBrokers() []int32 {
	ids := c.meta.Brokers.NodeIDs()
	c.meta.Topics.EachPartition(func(p kadm.PartitionDetail) { ids = append(ids, p.Replicas...) })
	slices.Sort(ids)
	return slices.Compact(ids)
}

// broker reads "2" or "broker-2".
func broker(typed string, among []int32) (int32, error) {
	id, err := strconv.ParseInt(strings.TrimPrefix(normalizeKeyword(typed), "broker-"), 10, 32)
	if err != nil || !slices.Contains(among, int32(id)) {
		return 0, fmt.Errorf("broker %.40q is down or does not exist; choose among %s", typed, cell(among))
	}
	return int32(id), nil
}

func isInternalTopic(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state"
}

// selectPartitions returns the partitions with these numbers in each topic, or all partitions if numbers is empty.
func (c *call) selectPartitions(topics []string, numbers []int32) ([]partition, error) {
	err := c.checkTopics(topics)
	for _, name := range topics {
		err = cmp.Or(err, c.checkPartitions(name, numbers...))
	}
	unwanted := func(p partition) bool { return len(numbers) > 0 && !slices.Contains(numbers, p.Partition) }
	return slices.DeleteFunc(c.partitions(topics...), unwanted), err
}

package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// connectTo connects, and makes sure that the topics exist.
func (c *call) connectTo(i intent, topics ...string) error {
	if err := c.connect(i); err != nil {
		return err
	}
	return exist("topic", topics, c.meta.Topics.Names())
}

// exist compares exactly: "Orders" and "orders" can both be topics, so one is never taken for the other.
func exist(kind string, typed, names []string) error {
	for _, name := range typed {
		if !slices.Contains(names, name) {
			return fmt.Errorf("there is no %s %.80q%s", kind, name, hint(name, names, kind+" list"))
		}
	}
	return nil
}

func (c *call) hasPartitions(topic string, partitions ...int32) error {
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
	id, err := strconv.ParseInt(strings.TrimPrefix(word(typed), "broker-"), 10, 32)
	if err != nil || !slices.Contains(among, int32(id)) {
		return 0, fmt.Errorf("broker %.40q is down or does not exist; choose among %s", typed, cell(among))
	}
	return int32(id), nil
}

func internal(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state"
}

// choose returns the partitions with these numbers in each topic, or without numbers all.
func (c *call) choose(topics []string, numbers []int32) ([]partition, error) {
	err := exist("topic", topics, c.meta.Topics.Names())
	for _, name := range topics {
		err = cmp.Or(err, c.hasPartitions(name, numbers...))
	}
	unwanted := func(p partition) bool { return len(numbers) > 0 && !slices.Contains(numbers, p.Partition) }
	return slices.DeleteFunc(c.partitions(topics...), unwanted), err
}

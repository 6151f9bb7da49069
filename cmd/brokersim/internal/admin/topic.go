package admin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (e Env) topic() *cobra.Command {
	return commandGroup("topic", "Create, list, describe, alter or delete topics; show replicas",
		e.topicCreate(), e.topicList(), e.topicAlter(), e.topicDelete(), e.topicReplicas(), e.produce(), e.consume(),
		e.subcommand("describe [TOPIC...]", "Show leaders, replicas, offsets and the topic's own configs", 0, unlimited, describeTopics))
}

func (e Env) topicCreate() *cobra.Command {
	var partitions int32
	var replicas int16
	var configs []string
	var ifNotExists bool
	cmd := e.subcommand("create TOPIC...", "Create topics", 1, unlimited, func(c *call) error {
		changes, err := configChanges(configs, nil)
		if err != nil {
			return err
		}
		values := map[string]*string{}
		for _, change := range changes {
			values[change.Name] = change.Value
		}
		if err := c.connect(readWrite); err != nil {
			return err
		}
		t := newTable("topic", "partitions", "replicas", "result")
		var last kadm.CreateTopicResponse // A broker that knows the last topic knows all.
		for _, name := range c.args {
			var r kadm.CreateTopicResponse
			err := c.withinQuota(func() (err error) {
				r, err = c.admin.CreateTopic(c.ctx, partitions, replicas, values, name)
				return err
			})
			switch exists := errors.Is(err, kerr.TopicAlreadyExists); {
			case exists && ifNotExists:
				t.add(name, nil, nil, "exists")
			case exists:
				return c.showPartial(t, fmt.Errorf(`topic %q exists; "topic alter" changes it, --if-not-exists accepts it`, name))
			case err != nil:
				return c.showPartial(t, requestError(fmt.Sprintf("create %.80q", name), err, r.ErrMessage))
			default:
				t.add(name, r.NumPartitions, r.ReplicationFactor, "created")
				last = r
			}
		}
		if last.NumPartitions > 0 {
			c.awaitPartitionCount(last.Topic, last.NumPartitions)
		}
		return c.show(t)
	})
	f := cmd.Flags()
	f.Int32VarP(&partitions, "partitions", "p", -1, "number of partitions; -1 uses the cluster's default")
	f.Int16VarP(&replicas, "replicas", "r", -1, "number of replicas, also --replication-factor; -1 uses the cluster's default")
	f.StringArrayVarP(&configs, "config", "c", nil, "topic config, as key=value; repeatable")
	f.BoolVar(&ifNotExists, "if-not-exists", false, "leave a topic that exists as it is")
	return cmd
}

// showPartial prints the changes that succeeded before err occurred, and returns err.
func (c *call) showPartial(done *table, err error) error {
	if len(done.rows) == 0 {
		return err
	}
	return errors.Join(err, c.show(done))
}

func (e Env) topicList() *cobra.Command {
	var all bool
	cmd := e.subcommand("list", "List topics", 0, 0, func(c *call) error {
		if err := c.connect(readOnly); err != nil {
			return err
		}
		t := newTable("topic", "partitions", "replicas")
		for _, name := range c.meta.Topics.Names() {
			if d := c.meta.Topics[name]; all || !d.IsInternal {
				t.add(name, len(d.Partitions), len(d.Partitions[0].Replicas))
			}
		}
		return c.show(t)
	})
	cmd.Aliases = []string{"ls"}
	cmd.Flags().BoolVarP(&all, "internal", "i", false, "also list internal topics")
	return cmd
}

func describeTopics(c *call) error {
	if err := c.connectTo(readOnly, c.args...); err != nil {
		return err
	}
	names := c.args
	if len(names) == 0 {
		names = slices.DeleteFunc(c.meta.Topics.Names(), func(name string) bool { return c.meta.Topics[name].IsInternal })
	}
	described, err := c.admin.DescribeTopicConfigs(c.ctx, names...)
	if err != nil {
		return requestError("describe configs", err, "")
	}
	configs := newTable("topic", "config", "value")
	for _, d := range described {
		for _, config := range d.Configs {
			if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
				configs.add(d.Name, config.Key, config.MaybeValue())
			}
		}
	}
	starts, ends := c.offsets(logStart, names...), c.offsets(logEnd, names...)
	t := newTable("topic", "partition", "leader", "epoch", "replicas", "isr", "log_start", "high_watermark")
	for _, at := range c.partitions(names...) {
		p := c.meta.Topics[at.Topic].Partitions[at.Partition]
		t.add(at.Topic, at.Partition, nilIfNegative(p.Leader), p.LeaderEpoch, p.Replicas, p.ISR, starts.cell(at), ends.cell(at))
	}
	return c.print(object{"partitions": t, "configs": configs}, t.String()+configs.section())
}

func (e Env) topicAlter() *cobra.Command {
	var partitions int32
	var set, unset []string
	cmd := e.subcommand("alter TOPIC", "Add partitions, or change configs", 1, 1, func(c *call) error {
		changes, err := configChanges(set, unset)
		if err != nil {
			return err
		}
		if changes == nil && !c.flagSet("partitions") {
			return usageErrorf("nothing to alter; give --partitions, --config or --delete-config")
		}
		name := c.args[0]
		if err := c.connectTo(readWrite, name); err != nil {
			return err
		}
		t := newTable("of", "config", "value")
		if changes != nil { // configs come first, because adding partitions cannot be undone
			if err := c.alter(resource{topic: name}, changes, t); err != nil {
				return err
			}
		}
		if c.flagSet("partitions") {
			var r kadm.CreatePartitionsResponses
			err := c.withinQuota(func() (err error) {
				r, err = c.admin.UpdatePartitions(c.ctx, int(partitions), name)
				return cmp.Or(err, r[name].Err)
			})
			if err != nil {
				return c.showPartial(t, requestError("add partitions to "+name, err, r[name].ErrMessage))
			}
			c.awaitPartitionCount(name, partitions)
			t.add(name, "partitions", partitions)
		}
		return c.show(t)
	})
	f := cmd.Flags()
	f.Int32VarP(&partitions, "partitions", "p", 0, "new total number of partitions")
	f.StringArrayVarP(&set, "config", "c", nil, "config to set, as key=value; repeatable")
	f.StringSliceVar(&unset, "delete-config", nil, "configs to reset to their defaults")
	return cmd
}

func (e Env) topicDelete() *cobra.Command {
	var ifExists bool
	cmd := e.subcommand("delete TOPIC...", "Delete topics and their records", 1, unlimited, func(c *call) error {
		if err := c.connect(readWrite); err != nil {
			return err
		}
		if err := c.checkTopicsAllowed(c.args); err != nil {
			return err
		}
		if err := checkExist("topic", c.args, c.meta.Topics.Names()); err != nil && !ifExists {
			return err
		}
		t := newTable("topic", "result")
		last := ""
		for _, name := range c.args {
			if !c.meta.Topics.Has(name) {
				t.add(name, "absent")
				continue
			}
			var r kadm.DeleteTopicResponse
			err := c.withinQuota(func() (err error) {
				r, err = c.admin.DeleteTopic(c.ctx, name)
				return err
			})
			if err != nil {
				return c.showPartial(t, requestError("delete "+name, err, r.ErrMessage))
			}
			t.add(name, "deleted")
			last = name
		}
		if last != "" {
			c.awaitPartitionCount(last, 0)
		}
		return c.show(t)
	})
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "do not fail if a topic does not exist")
	return cmd
}

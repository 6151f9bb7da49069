package admin

import (
	"fmt"

	"github.com/spf13/cobra"
)

func (e Env) status() *cobra.Command {
	return e.subcommand("status", "Show the brokers, and the offline or under-replicated partitions", 0, 0, showStatus)
}

func showStatus(c *call) error {
	if err := c.connect(readOnly); err != nil {
		return err
	}
	leads, holds := map[int32]int{}, map[int32]int{}
	offline, behind := 0, 0
	unhealthy := newTable("topic", "partition", "leader", "replicas", "isr")
	all := c.partitions(c.meta.Topics.Names()...)
	for _, at := range all {
		topic := c.meta.Topics[at.Topic]
		p := topic.Partitions[at.Partition]
		leads[p.Leader]++
		for _, id := range p.Replicas {
			holds[id]++
		}
		switch {
		case p.Leader < 0:
			offline++
		case len(p.ISR) < len(p.Replicas):
			behind++
		default:
			continue
		}
		if !topic.IsInternal || c.json { // the many rows of internal topics would hide those of the user's topics
			unhealthy.add(at.Topic, at.Partition, nilIfNegative(p.Leader), p.Replicas, p.ISR)
		}
	}
	brokers := newTable("broker", "state", "address", "leads", "replicas")
	for _, id := range c.knownBrokers() {
		state, addr := "down", any(nil)
		for _, b := range c.meta.Brokers {
			if b.NodeID == id {
				state, addr = "up", address(b.Host, b.Port)
			}
		}
		brokers.add(id, state, addr, leads[id], holds[id])
	}
	head := fmt.Sprintf("cluster %s\npartitions, with internal ones: %d; under-replicated: %d; without a leader: %d\n",
		EscapeText(c.meta.Cluster), len(all), behind, offline)
	return c.print(object{
		"cluster": c.meta.Cluster, "brokers": brokers, "partitions": len(all),
		"under_replicated": behind, "offline": offline, "unwell": unhealthy,
	}, head+brokers.section()+unhealthy.section())
}

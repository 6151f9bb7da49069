package admin

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// move holds the flags of "reassign".
type move struct {
	to             []string
	partitions     []int32
	cancel, detach bool
}

func (e Env) reassign() *cobra.Command {
	var m move
	cmd := e.subcommand("reassign [TOPIC]", "Move partitions to other brokers, or list ongoing reassignments", 0, 1, m.run)
	cmd.Example = "  brokersim reassign orders-0 --to 2,3\n  brokersim reassign orders -p 0,1 --cancel"
	f := cmd.Flags()
	f.StringSliceVar(&m.to, "to", nil, "target brokers for the replicas, the preferred leader first")
	f.Int32SliceVarP(&m.partitions, "partition", "p", nil, "partition numbers (default: all)")
	f.BoolVar(&m.cancel, "cancel", false, "cancel the reassignment, and restore the previous replicas")
	f.BoolVar(&m.detach, "no-wait", false, "return once the move has begun")
	f.Bool("list", false, "list ongoing reassignments, which is the default")
	markExclusive(cmd, "to", "cancel", "list")
	return cmd
}

func (m *move) run(c *call) error {
	changes := c.flagSet("to") || m.cancel
	if changes && (len(c.args) == 0 || len(m.to) == 0 && !m.cancel) {
		return usageErrorf("name a topic or partition and the target brokers, as in: reassign orders-0 --to 2,3")
	}
	if err := c.connect(accessMode(changes)); err != nil {
		return err
	}
	partitions, err := m.chosen(c)
	if err != nil {
		return err
	}
	var set kadm.TopicsSet
	for _, p := range partitions {
		set.Add(p.Topic, p.Partition)
	}
	moving, err := c.admin.ListPartitionReassignments(c.ctx, set)
	if err != nil {
		return requestError("list ongoing reassignments", err, "")
	}
	if changes {
		return m.change(c, set)
	}
	t := newTable("topic", "partition", "replicas", "adding", "removing")
	for _, p := range moving.Sorted() {
		t.add(p.Topic, p.Partition, p.Replicas, p.AddingReplicas, p.RemovingReplicas)
	}
	return c.show(t)
}

// chosen reads "orders-0" as a partition, unless a topic has that name.
func (m *move) chosen(c *call) ([]partition, error) {
	all := c.partitions(c.meta.Topics.Names()...)
	if len(c.args) == 0 {
		return all, nil
	}
	name := c.args[0]
	if at := strings.LastIndex(name, "-"); at > 0 && !c.meta.Topics.Has(name) && !c.flagSet("partition") {
		if n, err := strconv.ParseInt(name[at+1:], 10, 32); err == nil {
			return c.selectPartitions([]string{name[:at]}, []int32{int32(n)})
		}
	}
	return c.selectPartitions(c.args, m.partitions)
}

func (m *move) change(c *call, set kadm.TopicsSet) error {
	var to []int32 // nil cancels the reassignment
	for _, typed := range m.to {
		id, err := broker(typed, c.knownBrokers())
		if err != nil {
			return err
		}
		to = append(to, id)
	}
	var req kadm.AlterPartitionAssignmentsReq
	set.Each(func(topic string, p int32) { req.Assign(topic, p, to) })
	responses, err := c.admin.AlterPartitionAssignments(c.ctx, req)
	if err != nil {
		return requestError("reassign", err, "")
	}
	result := "moved"
	if m.cancel {
		result = "cancelled"
	} else if m.detach {
		result = "begun"
	}
	t := newTable("topic", "partition", "to", "result")
	for _, a := range responses.Sorted() {
		switch {
		case errors.Is(a.Err, kerr.NoReassignmentInProgress):
			t.add(a.Topic, a.Partition, to, "not moving")
		case a.Err != nil:
			return requestError(fmt.Sprintf("reassign %s-%d", a.Topic, a.Partition), a.Err, a.ErrMessage)
		default:
			t.add(a.Topic, a.Partition, to, result)
		}
	}
	if !m.detach {
		err = c.pollUntil(func() (bool, error) {
			moving, err := c.admin.ListPartitionReassignments(c.ctx, set)
			left := len(moving.Sorted())
			c.progress.setMessage(fmt.Sprintf("%d of %d partitions have moved", len(t.rows)-left, len(t.rows)))
			return left == 0, err
		})
	}
	if err != nil {
		return requestError("the reassignment continues unless you --cancel it", err, "")
	}
	return c.show(t)
}

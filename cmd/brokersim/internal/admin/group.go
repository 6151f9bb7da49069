package admin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func (e Env) group() *cobra.Command {
	return commandGroup("group", "List, describe, reset or delete consumer groups and share groups", e.groupReset(),
		e.subcommand("list", "List groups", 0, 0, listGroups),
		e.subcommand("describe GROUP", "Show members, committed offsets and lag", 1, 1, describeGroup),
		e.subcommand("delete GROUP", "Delete a group without members, and its offsets", 1, 1, deleteGroup))
}

// groups connects, and lists the groups. If the argument names a group, the response of its group coordinator is enough.
func (c *call) groups(i accessMode) (kadm.ListedGroups, error) {
	if err := c.connect(i); err != nil {
		return nil, err
	}
	var groups kadm.ListedGroups
	err := c.retry(func() (err error) {
		groups, err = c.admin.ListGroups(c.ctx)
		if len(c.args) == 1 && slices.Contains(groups.Groups(), c.args[0]) {
			return nil
		}
		return err
	})
	return groups, requestError("list groups", err, "")
}

func listGroups(c *call) error {
	groups, err := c.groups(readOnly)
	if err != nil {
		return err
	}
	t := newTable("group", "state", "broker")
	for _, g := range groups.Sorted() {
		t.add(g.Group, g.State, g.Coordinator)
	}
	return c.show(t)
}

// An unknownGroup is the error for a group that the cluster does not list.
type unknownGroup struct{ error }

// openGroup connects, and returns the group that the argument names and what it has committed.
func (c *call) openGroup(i accessMode) (g describedGroup, committed offsets, _ error) {
	groups, err := c.groups(i)
	if err != nil {
		return g, nil, err
	}
	if err := checkExist("group", c.args, groups.Groups()); err != nil {
		return g, nil, cmp.Or(c.checkGroupAllowed(c.args[0]), error(unknownGroup{err}))
	}
	if groups[c.args[0]].ProtocolType == shareKind {
		return c.openShareGroupAsGroup(i)
	}
	err = c.retry(func() (err error) {
		g, err = c.describeConsumers(c.args[0])
		return err
	})
	if err != nil {
		return g, nil, requestError("describe the group", err, "")
	}
	if i == readWrite && len(g.members) > 0 {
		return g, nil, errHasMembers(g.name)
	}
	committed, err = c.committedOffsets(g.name)
	return g, committed, err
}

func (c *call) committedOffsets(group string) (offsets, error) {
	var fetched kadm.OffsetResponses
	err := c.retry(func() (err error) {
		fetched, err = c.admin.FetchOffsets(c.ctx, group)
		return cmp.Or(err, fetched.Error())
	})
	committed := offsets{}
	fetched.Each(func(o kadm.OffsetResponse) {
		if o.At >= 0 {
			committed[partition{Topic: o.Topic, Partition: o.Partition}] = o.At
		}
	})
	return committed, requestError("fetch the group's offsets", err, "")
}

func errHasMembers(group string) error {
	return fmt.Errorf(`group %q has members; stop them first ("group describe" shows them)`, group)
}

func (o offsets) topics() (names []string) {
	for p := range o {
		names = append(names, p.Topic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func describeGroup(c *call) error {
	g, committed, err := c.openGroup(readOnly)
	if err != nil {
		return err
	}
	if g.kind == shareKind {
		return describeShareGroup(c)
	}
	members, owners := newTable("member", "client", "host"), map[partition]any{}
	topics := committed.topics()
	for _, m := range g.members {
		members.add(m.id, m.client, m.host)
		m.assigned.Each(func(topic string, p int32) { owners[partition{Topic: topic, Partition: p}] = m.id })
		topics = append(topics, m.assigned.Topics()...)
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	ends := c.offsets(logEnd, topics...)
	t := newTable("topic", "partition", "committed", "end", "lag", "member")
	for _, p := range c.partitions(topics...) {
		var lag any
		if committed.cell(p) != nil && ends.cell(p) != nil {
			lag = ends[p] - committed[p]
		}
		t.add(p.Topic, p.Partition, committed.cell(p), ends.cell(p), lag, owners[p])
	}
	state := g.state
	if g.kind == "consumer" {
		state += ", with group.protocol=consumer"
	}
	head := EscapeText(fmt.Sprintf("group %s is %s; its group coordinator is broker %d", g.name, state, g.coordinator))
	return c.print(object{"group": g.name, "kind": g.kind, "state": g.state, "broker": g.coordinator, "partitions": t, "members": members},
		head+"\n"+t.section()+members.section())
}

func deleteGroup(c *call) error {
	g, _, err := c.openGroup(readWrite)
	if err != nil {
		return err
	}
	var r kadm.DeleteGroupResponse
	err = c.retry(func() (err error) {
		r, err = c.admin.DeleteGroup(c.ctx, g.name)
		return err
	})
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) { // an earlier attempt may have deleted it
		return requestError("delete the group", err, r.ErrMessage)
	}
	t := newTable("group", "result")
	t.add(g.name, "deleted")
	return c.show(t)
}

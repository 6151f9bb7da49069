package state

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// The files in testdata/stories are data-driven tests: sequences of commands, each followed by its expected result.
// Run the test with -rewrite to regenerate the results, then review the diff, because the results are the
// specification.
//
//	register 1 [rack=a] [previous=5] [process=2]   broker-1's process (a new one each time, or the named one)
//	unfence 1 | fence 1 | shutdown 1 [epoch=5]     under the current epoch, or another
//	brokers 1 2 3 [racks=(a,b,c)]                  registered and unfenced
//	create orders [partitions=3] [rf=2] [replicas=(1+2+3,2+3+1)] [min=2] [unclean] [seed=1] [limit=9] [validate] [k=v]
//	delete orders [id]
//	alter orders-0 by=1 isr=(1,2@9) [leader-epoch=0] [partition-epoch=0] [epoch=5] [recovering]
//	elect preferred|unclean [orders-0 ...]
//	reassign orders-0 to=(2,3) [keep-rf] | cancel orders-0
//	unregister 1
//	ids 1 [count=1000] [epoch=5] [from=7]
//	options [k=v]                                  the configs that decide, the others as by default
//	configure orders|all|1 [k=v] [delete=(k,k)]    a topic, all brokers or one
//	show [orders]
//
// With once=(1,7), create, delete, elect and configure are request 7 of broker 1.
func TestDataDriven(t *testing.T) {
	datadriven.Walk(t, "testdata/stories", func(t *testing.T, path string) {
		s := newHarness(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.t = t
			return s.run(d)
		})
	})
}

// A harness holds a State and interprets the commands of the data-driven tests. Every command is encoded and decoded
// again before it is applied, and the invariants are checked after each one.
type harness struct {
	t         *testing.T
	state     *State
	offset    int64
	processes byte
	topics    byte
}

func newHarness(t *testing.T) *harness {
	defaults, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	return &harness{t: t, state: New("story", defaults)}
}

func (h *harness) apply(c Command) Result {
	decoded, err := DecodeCommand(EncodeCommand(c))
	require.NoError(h.t, err)
	require.Equal(h.t, c, decoded)
	h.offset++
	before := h.state.Image()
	r := h.state.Apply(h.offset, decoded)
	require.NoError(h.t, checkImage(h.state), "after offset %d", h.offset)
	require.NoError(h.t, checkStep(h.state, before, decoded, r), "after offset %d", h.offset)
	return r
}

func (h *harness) run(d *datadriven.TestData) string {
	switch d.Cmd {
	case "brokers":
		var out strings.Builder
		racks := values(d, "racks")
		for i, arg := range numbers(d) {
			rack := ""
			if i < len(racks) {
				rack = racks[i]
			}
			h.writeResult(&out, h.apply(h.registration(arg, rack, -1, 0)))
			h.writeResult(&out, h.apply(UnfenceBroker{arg, h.offset}))
		}
		return out.String()
	case "show":
		return h.show(d)
	}
	c := h.command(d)
	if once := values(d, "once"); once != nil {
		by, number := h.id(once[0]), int64(h.id(once[1]))
		c = DeduplicatedRequest{metadata.Origin{Broker: by, BrokerEpoch: h.epoch(d, by), Number: number}, c.(Request)}
	}
	var out strings.Builder
	h.writeResult(&out, h.apply(c))
	if out.Len() == 0 {
		return "nothing\n"
	}
	return out.String()
}

func (h *harness) registration(id int32, rack string, previous int64, process byte) Command {
	if process == 0 {
		h.processes++
		process = 100 + h.processes
	}
	return RegisterBroker{
		Broker: metadata.Broker{
			ID: id, Incarnation: metadata.UUID{process}, Rack: rack,
			Endpoints: []metadata.Endpoint{{Name: metadata.InternalListener, Host: fmt.Sprintf("broker-%d", id), Port: 9090}},
		},
		PreviousEpoch: previous,
	}
}

func (h *harness) command(d *datadriven.TestData) Command {
	first := ""
	if len(d.CmdArgs) > 0 {
		first = d.CmdArgs[0].Key
	}
	switch d.Cmd {
	case "register":
		rack := strings.Join(values(d, "rack"), "")
		return h.registration(h.id(first), rack, number(d, "previous", -1), byte(number(d, "process", 0)))
	case "fence":
		return FenceBroker{h.id(first), h.epoch(d, h.id(first)), "for the story"}
	case "unfence":
		return UnfenceBroker{h.id(first), h.epoch(d, h.id(first))}
	case "shutdown":
		return BeginShutdown{h.id(first), h.epoch(d, h.id(first))}
	case "create":
		return h.create(d)
	case "extend":
		c := CreatePartitions{Seed: 1, ValidateOnly: d.HasArg("validate"), Limit: int32(number(d, "limit", 0))}
		c.Topics = []NewPartitions{{Topic: first, Count: int32(number(d, "to", 0)), Assignment: h.assignment(d)}}
		return c
	case "delete":
		if t := h.state.Image().TopicByName(first); d.HasArg("id") && t != nil {
			return DeleteTopics{[]TopicRef{{ID: t.ID}}}
		}
		return DeleteTopics{[]TopicRef{{Name: first}}}
	case "alter":
		return h.alter(d, first)
	case "elect":
		c := ElectLeaders{Unclean: first == "unclean"}
		for _, arg := range d.CmdArgs[1:] {
			if arg.Key == "once" {
				continue
			}
			c.Partitions = append(c.Partitions, h.partition(arg.Key))
		}
		return c
	case "reassign", "cancel":
		return h.reassign(d, first)
	case "unregister":
		return UnregisterBroker{h.id(first)}
	case "options":
		c, err := metadata.NewBrokerConfig(keyValues(d.CmdArgs))
		require.NoError(h.t, err)
		return RecordOptions{c.Deciding()}
	case "configure":
		return h.configure(d, first)
	case "ids":
		return AllocateProducerIDs{h.id(first), h.epoch(d, h.id(first)), int32(number(d, "count", ProducerIDBlock)), number(d, "from", 0)}
	}
	d.Fatalf(h.t, "no command %q", d.Cmd)
	return nil
}

// keyValues returns the arguments of the form k=v.
func keyValues(args []datadriven.CmdArg) map[string]string {
	configs := map[string]string{}
	for _, arg := range args {
		if len(arg.Vals) == 1 {
			configs[arg.Key] = arg.Vals[0]
		}
	}
	return configs
}

func (h *harness) configure(d *datadriven.TestData, name string) Command {
	r := metadata.ResourceChange{ConfigResource: metadata.ConfigResource{Type: metadata.TopicScope, Name: name}}
	if id, err := strconv.Atoi(name); err == nil {
		r.ConfigResource = metadata.BrokerResource(int32(id))
	} else if name == "all" {
		r.ConfigResource = metadata.AllBrokers
	}
	for _, arg := range d.CmdArgs[1:] {
		switch arg.Key {
		case "once":
		case "delete":
			for _, k := range arg.Vals {
				r.Changes = append(r.Changes, metadata.ConfigChange{Name: k, Op: metadata.DeleteConfig})
			}
		default:
			r.Changes = append(r.Changes, metadata.ConfigChange{Name: arg.Key, Value: arg.Vals[0]})
		}
	}
	return AlterConfigs{Resources: []metadata.ResourceChange{r}}
}

func (h *harness) reassign(d *datadriven.TestData, name string) Command {
	topic, partition, _ := strings.Cut(name, "-")
	r := Reassignment{TopicPartition: metadata.TopicPartition{Topic: topic, Partition: h.id(partition)}, Cancel: d.Cmd == "cancel"}
	for _, id := range values(d, "to") {
		r.To = append(r.To, h.id(id))
	}
	return Reassign{[]Reassignment{r}, d.HasArg("keep-rf")}
}

func (h *harness) assignment(d *datadriven.TestData) (assignment [][]int32) {
	for _, list := range values(d, "replicas") {
		var replicas []int32
		for _, r := range strings.Split(list, "+") {
			replicas = append(replicas, h.id(r))
		}
		assignment = append(assignment, replicas)
	}
	return assignment
}

func (h *harness) create(d *datadriven.TestData) Command {
	c := CreateTopics{Seed: uint64(number(d, "seed", 1)), ValidateOnly: d.HasArg("validate"), Limit: int32(number(d, "limit", 0))}
	partitions, rf := int32(number(d, "partitions", -1)), int16(number(d, "rf", -1))
	assignment := h.assignment(d)
	configs := map[string]string{}
	var names []string
	for _, arg := range d.CmdArgs {
		switch arg.Key {
		case "partitions", "rf", "replicas", "seed", "validate", "once", "epoch", "limit":
		case "min":
			configs["min.insync.replicas"] = arg.Vals[0]
		case "unclean":
			configs["unclean.leader.election.enable"] = "true"
		default:
			if len(arg.Vals) == 1 {
				configs[arg.Key] = arg.Vals[0]
			} else {
				names = append(names, arg.Key)
			}
		}
	}
	if len(configs) == 0 {
		configs = nil
	}
	for _, name := range names {
		h.topics++
		c.Topics = append(c.Topics, NewTopic{
			Name: name, ID: metadata.UUID{200, h.topics}, Partitions: partitions, ReplicationFactor: rf, Assignment: assignment, Configs: configs,
		})
	}
	return c
}

func (h *harness) alter(d *datadriven.TestData, name string) Command {
	tp := h.partition(name)
	p, _ := h.state.Image().Partition(tp)
	by := int32(number(d, "by", int64(p.Leader)))
	change := PartitionChange{
		TopicIDPartition: tp, LeaderEpoch: int32(number(d, "leader-epoch", int64(p.LeaderEpoch))),
		PartitionEpoch: int32(number(d, "partition-epoch", int64(p.PartitionEpoch))), Recovered: !d.HasArg("recovering"),
	}
	for _, member := range values(d, "isr") {
		id, epoch, given := strings.Cut(member, "@")
		m := ISRMember{Broker: h.id(id), Epoch: -1}
		if b, known := h.state.Image().Broker(m.Broker); known {
			m.Epoch = b.Epoch
		}
		if given {
			var err error
			m.Epoch, err = strconv.ParseInt(epoch, 10, 64)
			require.NoError(h.t, err)
		}
		change.ISR = append(change.ISR, m)
	}
	return AlterPartitions{Broker: by, BrokerEpoch: h.epoch(d, by), Changes: []PartitionChange{change}}
}

func (h *harness) id(text string) int32 {
	id, err := strconv.ParseInt(text, 10, 32)
	require.NoError(h.t, err)
	return int32(id)
}

func (h *harness) partition(name string) metadata.TopicIDPartition {
	i := strings.LastIndex(name, "-")
	require.Positive(h.t, i, name)
	t := h.state.Image().TopicByName(name[:i])
	if t == nil {
		return metadata.TopicIDPartition{Topic: metadata.UUID{255}, Partition: h.id(name[i+1:])}
	}
	return metadata.TopicIDPartition{Topic: t.ID, Partition: h.id(name[i+1:])}
}

func (h *harness) epoch(d *datadriven.TestData, broker int32) int64 {
	b, _ := h.state.Image().Broker(broker)
	return number(d, "epoch", b.Epoch)
}

func number(d *datadriven.TestData, key string, otherwise int64) int64 {
	for _, arg := range d.CmdArgs {
		if arg.Key == key {
			n, err := strconv.ParseInt(arg.Vals[0], 10, 64)
			if err != nil {
				panic(errors.Join(err, fmt.Errorf("%s=%v", key, arg.Vals)))
			}
			return n
		}
	}
	return otherwise
}

func numbers(d *datadriven.TestData) (ids []int32) {
	for _, arg := range d.CmdArgs {
		if n, err := strconv.ParseInt(arg.Key, 10, 32); err == nil {
			ids = append(ids, int32(n))
		}
	}
	return ids
}

func values(d *datadriven.TestData, key string) []string {
	for _, arg := range d.CmdArgs {
		if arg.Key == key {
			return arg.Vals
		}
	}
	return nil
}

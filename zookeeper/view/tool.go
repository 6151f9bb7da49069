package view

import (
	"encoding/json"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A Refusal is one of ZooKeeper's errors, with the reason for which its protocol has no room.
type Refusal struct {
	Code znode.Error
	Why  string
}

func (r *Refusal) Error() string { return r.Code.Error() + ": " + r.Why }
func (r *Refusal) Unwrap() error { return r.Code }

func badArguments(format string, args ...any) error {
	return &Refusal{znode.ErrBadArguments, fmt.Sprintf(format, args...)}
}

// A Tool is a client that writes to Kafka's znodes, as the tools of Kafka 2 do. They write the configs of a
// topic before the topic, so those wait here.
type Tool struct {
	// Resumed says that the client has had another connection, where configs may have waited.
	Resumed bool

	configs map[string]map[string]string // by topic
}

// maxWaiting is for how many topics configs may wait.
const maxWaiting = 64

// Translate returns the path that a write is answered with, and the request that it stands for: nil if
// there is nothing to do. Errors are ZooKeeper's.
func (t *Tool) Translate(v *View, op znode.Op) (path string, req kmsg.Request, err error) {
	if !znode.ValidPath(op.Path) {
		return "", nil, znode.ErrBadArguments
	}
	parent, name := znode.Split(op.Path)
	switch n, exists := v.Get(op.Path); {
	case op.Kind == znode.Create && parent == "/config/changes" && op.Mode.Sequential():
		return fmt.Sprintf("%s%010d", op.Path, v.now.Image.Offset()), nil, nil // brokers need no such notice
	case op.Kind == znode.Create && exists:
		err = znode.ErrNodeExists
	case op.Kind == znode.Create && op.Mode == znode.Persistent:
		req, err = t.create(v.now.Image, parent, name, op.Data)
	case op.Kind != znode.Create && !exists:
		err = znode.ErrNoNode
	case op.Kind == znode.SetData:
		if err = n.Check(znode.MayWrite, op.Version); err == nil {
			req, err = change(v.now.Image, parent, name, op.Data)
		}
	default:
		err = errShown
	}
	return op.Path, req, err
}

var errShown = &Refusal{znode.ErrNoAuth, "this path shows the cluster; keep znodes of your own elsewhere, as below /app"}

func (t *Tool) create(im *metadata.Image, parent, name string, data []byte) (kmsg.Request, error) {
	switch {
	case parent == "/config/topics":
		return nil, t.keep(name, data)
	case parent == "/brokers/topics":
		configs, waited := t.configs[name]
		if !waited && t.Resumed {
			return nil, badArguments("the topic's configs may be lost with the connection before; create /config/topics/%s again first", name)
		}
		delete(t.configs, name)
		return createTopic(name, data, configs)
	case parent == "/admin/delete_topics":
		return &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}}, nil
	case parent == "/admin" && name == "reassign_partitions":
		return reassign(data)
	case parent == "/admin" && name == "preferred_replica_election":
		return elect(data)
	case parent == "/config/brokers":
		return nil, badArguments("no broker %q is registered; see /config/brokers for those that are", name)
	}
	return setQuotas(im, znode.Join(parent, name), data)
}

func (t *Tool) keep(topic string, data []byte) error {
	configs, err := readConfigs(data)
	switch {
	case err != nil:
		return err
	case len(t.configs) >= maxWaiting:
		return badArguments("configs wait for %d topics; create those first", maxWaiting)
	case t.configs == nil:
		t.configs = map[string]map[string]string{}
	}
	t.configs[topic] = configs
	return nil
}

func change(im *metadata.Image, parent, name string, data []byte) (kmsg.Request, error) {
	switch parent {
	case "/brokers/topics":
		return addPartitions(im.TopicByName(name), data)
	case "/config/topics":
		return alterConfigs(metadata.ConfigResource{Type: metadata.TopicScope, Name: name}, data)
	case "/config/brokers":
		return alterConfigs(brokerResource(name), data)
	}
	return setQuotas(im, znode.Join(parent, name), data)
}

func readConfigs(data []byte) (map[string]string, error) {
	var doc struct{ Config map[string]string }
	if json.Unmarshal(data, &doc) != nil || doc.Config == nil {
		return nil, badArguments(`write configs as {"version":1,"config":{"retention.ms":"60000"}}`)
	}
	return doc.Config, nil
}

// readAssignment returns the replicas of each partition.
func readAssignment(data []byte) (replicas [][]int32, _ error) {
	var doc struct{ Partitions map[string][]int32 }
	if json.Unmarshal(data, &doc) != nil || len(doc.Partitions) == 0 {
		return nil, badArguments(`write a topic as {"version":1,"partitions":{"0":[1,2]}}`)
	}
	for i := range len(doc.Partitions) {
		if replicas = append(replicas, doc.Partitions[name(i)]); len(replicas[i]) == 0 {
			return nil, badArguments("partition %d has no replicas; number the partitions from 0", i)
		}
	}
	return replicas, nil
}

type listed struct {
	Topic     string
	Partition int32
	Replicas  []int32
}

func readPartitions(data []byte) ([]listed, error) {
	var doc struct{ Partitions []listed }
	if json.Unmarshal(data, &doc) != nil || doc.Partitions == nil {
		return nil, badArguments(`name partitions as {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2,3]}]}`)
	}
	return doc.Partitions, nil
}

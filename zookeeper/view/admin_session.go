package view

import (
	"encoding/json"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A Rejection is a ZooKeeper error together with a reason, which ZooKeeper's protocol cannot carry.
type Rejection struct {
	Code znode.Error
	Why  string
}

func (r *Rejection) Error() string { return r.Code.Error() + ": " + r.Why }
func (r *Rejection) Unwrap() error { return r.Code }

func badArguments(format string, args ...any) error {
	return &Rejection{znode.ErrBadArguments, fmt.Sprintf(format, args...)}
}

// An AdminSession holds the state of a client that writes to Kafka's znodes, as the admin tools of Kafka 2 do. Those tools
// write a topic's configs before the topic, so an AdminSession keeps the configs until the topic is created.
type AdminSession struct {
	// Resumed is set if the session had an earlier connection, whose pending configs may have been lost.
	Resumed bool

	configs map[string]map[string]string // by topic
}

// maxPendingTopics is the maximum number of topics with pending configs.
const maxPendingTopics = 64

// Translate converts a write to an admin request, which is nil if there is nothing to do. It also returns the path
// for the write's response. Errors are ZooKeeper errors.
func (s *AdminSession) Translate(v *View, op znode.Op) (path string, req kmsg.Request, err error) {
	if !znode.ValidPath(op.Path) {
		return "", nil, znode.ErrBadArguments
	}
	parent, name := znode.Split(op.Path)
	switch n, exists := v.Get(op.Path); {
	case op.Kind == znode.Create && parent == "/config/changes" && op.Mode.Sequential():
		return fmt.Sprintf("%s%010d", op.Path, v.now.Image.Offset()), nil, nil // brokers need no change notification
	case op.Kind == znode.Create && exists:
		err = znode.ErrNodeExists
	case op.Kind == znode.Create && op.Mode == znode.Persistent:
		req, err = s.create(v.now.Image, parent, name, op.Data)
	case op.Kind != znode.Create && !exists:
		err = znode.ErrNoNode
	case op.Kind == znode.SetData:
		if err = n.Check(znode.MayWrite, op.Version); err == nil {
			req, err = requestForSetData(v.now.Image, parent, name, op.Data)
		}
	default:
		err = errReservedPath
	}
	return op.Path, req, err
}

var errReservedPath = &Rejection{znode.ErrNoAuth, "this path is reserved for cluster metadata; put your own znodes elsewhere, such as under /app"}

func (s *AdminSession) create(im *metadata.Image, parent, name string, data []byte) (kmsg.Request, error) {
	switch {
	case parent == "/config/topics":
		return nil, s.keepPending(name, data)
	case parent == "/brokers/topics":
		configs, waited := s.configs[name]
		if !waited && s.Resumed {
			return nil, badArguments("the topic's configs may have been lost with the previous connection; create /config/topics/%s again first", name)
		}
		delete(s.configs, name)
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

func (s *AdminSession) keepPending(topic string, data []byte) error {
	configs, err := readConfigs(data)
	switch {
	case err != nil:
		return err
	case len(s.configs) >= maxPendingTopics:
		return badArguments("configs are pending for %d topics; create those topics first", maxPendingTopics)
	case s.configs == nil:
		s.configs = map[string]map[string]string{}
	}
	s.configs[topic] = configs
	return nil
}

func requestForSetData(im *metadata.Image, parent, name string, data []byte) (kmsg.Request, error) {
	switch parent {
	case "/brokers/topics":
		return addPartitions(im.TopicByName(name), data)
	case "/config/topics":
		return alterConfigs(im, metadata.ConfigResource{Type: metadata.TopicScope, Name: name}, data)
	case "/config/brokers":
		return alterConfigs(im, brokerResource(name), data)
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

// readAssignment parses the JSON of a topic znode and returns the replicas of each partition.
func readAssignment(data []byte) (replicas [][]int32, _ error) {
	var doc struct{ Partitions map[string][]int32 }
	if json.Unmarshal(data, &doc) != nil || len(doc.Partitions) == 0 {
		return nil, badArguments(`write a topic as {"version":1,"partitions":{"0":[1,2]}}`)
	}
	for i := range len(doc.Partitions) {
		if replicas = append(replicas, doc.Partitions[formatNumber(i)]); len(replicas[i]) == 0 {
			return nil, badArguments("partition %d has no replicas; number the partitions from 0", i)
		}
	}
	return replicas, nil
}

type partitionSpec struct {
	Topic     string
	Partition int32
	Replicas  []int32
}

func readPartitions(data []byte) ([]partitionSpec, error) {
	var doc struct{ Partitions []partitionSpec }
	if json.Unmarshal(data, &doc) != nil || doc.Partitions == nil {
		return nil, badArguments(`name partitions as {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2,3]}]}`)
	}
	return doc.Partitions, nil
}

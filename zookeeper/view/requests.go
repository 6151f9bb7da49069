package view

// This file builds the admin requests for writes to Kafka's znodes. No request waits for the brokers, because a write
// to ZooKeeper did not either.

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

func createTopic(name string, data []byte, configs map[string]string) (kmsg.Request, error) {
	assignment, err := readAssignment(data)
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for i, replicas := range assignment {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: replicas})
	}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: new(configs[name])})
	}
	return &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{t}}, err
}

func addPartitions(topic *metadata.Topic, data []byte) (kmsg.Request, error) {
	assignment, err := readAssignment(data)
	t := kmsg.CreatePartitionsRequestTopic{Topic: topic.Name, Count: int32(len(assignment))}
	for i, replicas := range assignment {
		if i >= len(topic.Partitions) {
			t.Assignment = append(t.Assignment, kmsg.CreatePartitionsRequestTopicAssignment{Replicas: replicas})
		} else if !slices.Equal(replicas, topic.Partitions[i].Replicas) {
			return nil, badArguments("partition %d has the replicas %v; move it with /admin/reassign_partitions", i, topic.Partitions[i].Replicas)
		}
	}
	if len(assignment) == len(topic.Partitions) {
		return nil, nil
	}
	return &kmsg.CreatePartitionsRequest{Version: 3, Topics: []kmsg.CreatePartitionsRequestTopic{t}}, err
}

func alterConfigs(im *metadata.Image, of metadata.ConfigResource, data []byte) (kmsg.Request, error) {
	configs, err := readConfigs(data)
	r := kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceType(of.Type), ResourceName: of.Name}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		if password, set := im.Configs(of)[name]; set && configs[name] == hiddenValue && isPassword(name) {
			configs[name] = password // the client writes back what it has read
		}
		r.Configs = append(r.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: name, Value: new(configs[name])})
	}
	return &kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{r}}, err
}

func reassign(data []byte) (kmsg.Request, error) {
	partitions, err := readPartitions(data)
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for _, p := range partitions {
		req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{
			Topic: p.Topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: p.Partition, Replicas: nonNilIDs(p.Replicas)}},
		})
	}
	return req, err
}

func elect(data []byte) (kmsg.Request, error) {
	partitions, err := readPartitions(data)
	req := &kmsg.ElectLeadersRequest{Version: 2, Topics: []kmsg.ElectLeadersRequestTopic{}}
	for _, p := range partitions {
		req.Topics = append(req.Topics, kmsg.ElectLeadersRequestTopic{Topic: p.Topic, Partitions: []int32{p.Partition}})
	}
	return req, err
}

// FirstError returns the ZooKeeper error for the first failure in the response to a request from [AdminSession.Translate]. An
// election that is not needed or not possible does not count as a failure.
func FirstError(resp kmsg.Response) error {
	switch resp := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		return znodeError(resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
	case *kmsg.CreatePartitionsResponse:
		return znodeError(resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
	case *kmsg.DeleteTopicsResponse:
		return znodeError(resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
	case *kmsg.AlterConfigsResponse:
		return znodeError(resp.Resources[0].ErrorCode, resp.Resources[0].ErrorMessage)
	case *kmsg.AlterClientQuotasResponse:
		return znodeError(resp.Entries[0].ErrorCode, resp.Entries[0].ErrorMessage)
	case *kmsg.AlterPartitionAssignmentsResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode != 0 {
					return znodeError(p.ErrorCode, p.ErrorMessage)
				}
			}
		}
	}
	return nil
}

func znodeError(code int16, message *string) error {
	switch {
	case code == 0:
		return nil
	case code == kerr.TopicAlreadyExists.Code:
		return znode.ErrNodeExists
	case message != nil:
		return badArguments("%s", *message)
	}
	return badArguments("%v", kerr.ErrorForCode(code))
}

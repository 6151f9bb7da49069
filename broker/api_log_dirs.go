package broker

// DescribeLogDirs (key 35), versions 1 to 5: the sizes of this broker's logs. AlterReplicaLogDirs (key 34),
// versions 1 and 2: moves logs to another directory. A broker has one directory, which is named after it, so
// there is nowhere to move to.
//
// Not implemented: the size of the disk, which is not known.
//
// DescribeLogDirs version 2 adds the flexible encoding, 3 a top-level error, 4 the size of the disk, and 5 whether
// the directory accepts new logs.

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
)

// A logDirsHandler handles the requests about log directories.
type logDirsHandler struct {
	path     string // the name that clients see for the broker's only directory
	lookup   *hosted.Lookup
	replicas *hosted.Table
}

func (l *logDirsHandler) describeLogDirs(req *kmsg.DescribeLogDirsRequest) kmsg.Response {
	asked := map[metadata.TopicPartition]bool{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			asked[metadata.TopicPartition{Topic: t.Topic, Partition: p}] = true
		}
	}
	var logs []*hosted.Replica
	for h := range l.replicas.All() {
		if req.Topics == nil || asked[h.Name()] {
			logs = append(logs, h)
		}
	}
	slices.SortFunc(logs, func(a, b *hosted.Replica) int { return a.Name().Compare(b.Name()) })

	dir := kmsg.NewDescribeLogDirsResponseDir()
	dir.Dir, dir.Topics = l.path, []kmsg.DescribeLogDirsResponseDirTopic{}
	for _, h := range logs {
		name := h.Name()
		if n := len(dir.Topics); n == 0 || dir.Topics[n-1].Topic != name.Topic {
			dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: name.Topic})
		}
		p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
		p.Partition, p.Size = name.Partition, h.Log.Size()
		p.OffsetLag = max(0, h.Replica.HighWatermark()-h.Log.LogEndOffset())
		t := &dir.Topics[len(dir.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	resp := req.ResponseKind().(*kmsg.DescribeLogDirsResponse)
	resp.Dirs = []kmsg.DescribeLogDirsResponseDir{dir}
	return resp
}

func (l *logDirsHandler) alterReplicaLogDirs(req *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.AlterReplicaLogDirsResponse)
	resp.Topics = []kmsg.AlterReplicaLogDirsResponseTopic{}
	im := l.lookup.Image()
	for _, dir := range req.Dirs {
		for _, t := range dir.Topics {
			response := kmsg.AlterReplicaLogDirsResponseTopic{Topic: t.Topic}
			for _, n := range t.Partitions {
				p := kmsg.NewAlterReplicaLogDirsResponseTopicPartition()
				p.Partition, p.ErrorCode = n, l.checkLogDirMove(im, dir.Dir, t.Topic, n)
				response.Partitions = append(response.Partitions, p)
			}
			resp.Topics = append(resp.Topics, response)
		}
	}
	return resp
}

// checkLogDirMove returns Kafka's error code for moving a log to dir, or 0 if the log is already there.
func (l *logDirsHandler) checkLogDirMove(im *metadata.Image, dir, topic string, partition int32) int16 {
	t := im.TopicByName(topic)
	switch {
	case dir != l.path:
		return kerr.LogDirNotFound.Code
	case t == nil || partition < 0 || int(partition) >= len(t.Partitions):
		return kerr.UnknownTopicOrPartition.Code
	case l.replicas.Get(metadata.TopicIDPartition{Topic: t.ID, Partition: partition}) == nil:
		return kerr.ReplicaNotAvailable.Code
	}
	return 0
}

package zookeeper

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

func TestKafkaTopicsOf28CreatesOrders(t *testing.T) {
	classPath(t, "kafka28.xml") // skips before the build
	binary := filepath.Join(t.TempDir(), "brokersim")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "./cmd/brokersim")
	build.Dir, build.Stderr = "../..", t.Output()
	require.NoError(t, build.Run())
	for _, port := range []int{2181, 2182, 2183, 9092, 9093, 9094} {
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			t.Skip(err)
		}
		l.Close()
	}
	start(t, binary, "up", "--zookeeper").await("zookeeper: 127.0.0.1:2181,")

	const command = "kafka.admin.TopicCommand --create --topic orders --partitions 3 --replication-factor 2 --zookeeper localhost:2181"
	java(t, "kafka28.xml", strings.Fields(command)...).await(`^Created topic orders\.$`)
	for partition := range int32(3) {
		produce(t, partition, "127.0.0.1:9092")
	}
}

// produce writes half a megabyte to a partition of orders.
func produce(t *testing.T, partition int32, addrs ...string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	require.NoError(t, client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Partition: partition, Value: make([]byte, 500_000)}).FirstErr())
}

func TestToolsOfKafka28(t *testing.T) {
	const (
		topics   = "TopicCommand "
		configs  = "ConfigCommand "
		reassign = "ReassignPartitionsCommand "
		describe = topics + "--describe --topic orders"
	)
	shell := java(t, "kafka28.xml", "../kafka/Tools.java")
	c := brokertest.Start(t, brokersim.ZooKeeper(0))
	try := func(line string) string {
		printed := shell.enter("kafka.admin."+line+" --zookeeper "+strings.Join(c.ZooKeeperAddrs(), ","), "\x00")
		return strings.Join(strings.Fields(printed), " ")
	}
	run := func(line, want string) { t.Helper(); require.Regexp(t, want+".*\x000$", try(line), line) }
	fails := func(line, want string) { t.Helper(); require.Regexp(t, want+".*\x001$", try(line), line) }
	until := func(line, want string) {
		t.Helper()
		for end := time.Now().Add(20 * time.Second); time.Now().Before(end); {
			if regexp.MustCompile(want).MatchString(try(line)) {
				break
			}
		}
		run(line, want)
	}
	file := func(json string) string {
		name := filepath.Join(t.TempDir(), "plan.json")
		require.NoError(t, os.WriteFile(name, []byte(json), 0o644))
		return name
	}

	run(topics+"--create --topic orders --replica-assignment 1:2,2:3 --config retention.ms=3600000", "Created topic orders")
	fails(topics+"--create --topic orders --partitions 1 --replication-factor 1", "already exists")
	fails(topics+"--create --topic wide --partitions 1 --replication-factor 4", "larger than available brokers: 3")
	fails(topics+"--create --topic far --replica-assignment 9", "BadArguments")
	run(topics+"--list", "orders")
	run(describe, "Configs: retention.ms=3600000 .*Partition: 1 Leader: 2 Replicas: 2,3 Isr: 2,3")
	run(topics+"--alter --topic orders --partitions 3", "Adding partitions succeeded")
	produce(t, 2, c.Addrs()...)

	for _, entity := range []string{"--client a/b*~", "--user-defaults", "--user ann --client shop"} {
		run(configs+entity+" --alter --add-config producer_byte_rate=900000000", "Completed")
		run(configs+entity+" --describe", "are producer_byte_rate=900000000 ")
	}
	run(configs+"--entity-type users --describe", "default user-principal are producer_byte_rate")
	run(configs+"--entity-type topics --entity-name orders --alter --add-config max.message.bytes=900000 --delete-config retention.ms", "Completed")
	run(configs+"--entity-type topics --describe", "'orders' are max.message.bytes=900000 ")

	require.NoError(t, c.Coordinator().Active().Kill())
	for range 8 {
		produce(t, 0, c.Addrs()...)
	}
	run(reassign+"--generate --broker-list 2,3 --topics-to-move-json-file "+file(`{"version":1,"topics":[{"topic":"orders"}]}`), `Proposed .*"replicas":\[3,2\]`)
	plan := reassign + "--reassignment-json-file " + file(`{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3,1]}]}`)
	run(plan+" --execute --throttle 1000", "Successfully started")
	run(plan+" --verify", "orders-0 is still in progress")
	run(describe, "throttled.replicas=0:.*Replicas: 3,1,2 Isr: 1,2 ")
	fails(plan+" --execute", "existing partition assignment")
	run(configs+"--topic orders --alter --delete-config leader.replication.throttled.replicas,follower.replication.throttled.replicas", "Completed")
	until(plan+" --verify", "orders-0 is complete.*Clearing topic-level throttles")
	run(describe, "Configs: max.message.bytes=900000 Topic: orders Partition: 0 Leader: 1 Replicas: 3,1 ")
	run("PreferredReplicaLeaderElectionCommand", "Successfully started")
	run(describe, "Partition: 0 Leader: 3 ")

	run(topics+"--delete --topic orders", "marked for deletion")
	fails(describe, "does not exist")
}

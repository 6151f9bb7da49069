// Zkcreate creates a topic through the ZooKeeper port, as "kafka-topics.sh --zookeeper" did up to Kafka 2.8. The script
// test-cluster runs it in a client pod.
//
//	zkcreate SERVERS TOPIC PARTITIONS REPLICAS
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

const timeout = 30 * time.Second

func main() {
	time.AfterFunc(timeout, func() { fail(fmt.Errorf("the servers did not respond within %s", timeout)) })
	if err := run(os.Args[1:]); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "zkcreate:", err)
	os.Exit(1)
}

var errUsage = errors.New("want SERVERS TOPIC PARTITIONS REPLICAS, such as brokersim:2181 orders 3 2")

func run(args []string) error {
	if len(args) != 4 {
		return errUsage
	}
	partitions, _ := strconv.ParseUint(args[2], 10, 16)
	replicas, _ := strconv.ParseUint(args[3], 10, 16)
	if partitions == 0 || replicas == 0 {
		return errUsage
	}
	conn, _, err := zk.Connect(strings.Split(args[0], ","), 10*time.Second, zk.WithLogInfo(false))
	if err != nil {
		return err
	}
	defer conn.Close()
	brokers, _, err := conn.Children("/brokers/ids")
	if err != nil {
		return fmt.Errorf("list the brokers: %w", err)
	}
	if int(replicas) > len(brokers) {
		return fmt.Errorf("%d replicas need as many brokers, but only %d run", replicas, len(brokers))
	}
	slices.Sort(brokers)
	assignment := map[int][]json.Number{}
	for p := range int(partitions) {
		for r := range int(replicas) {
			assignment[p] = append(assignment[p], json.Number(brokers[(p+r)%len(brokers)]))
		}
	}
	data, err := json.Marshal(map[string]any{"version": 1, "partitions": assignment})
	if err != nil {
		return err
	}
	znode := "/brokers/topics/" + args[1]
	if _, err := conn.Create(znode, data, zk.FlagPersistent, zk.WorldACL(zk.PermAll)); err != nil {
		return fmt.Errorf("create %s: %w", znode, err)
	}
	fmt.Printf("created %s: %s\n", znode, data)
	return nil
}

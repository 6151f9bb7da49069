package zookeeper

import (
	"fmt"
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

const state = "/brokers/topics/orders/partitions/0/state"

func cluster(t *testing.T) (c *brokertest.C, connect string) {
	c = brokertest.Start(t, brokersim.ZooKeeper(0), brokersim.Topic("orders", 1, 2))
	return c, strings.Join(c.ZooKeeperAddrs(), ",")
}

// killNodesAndLeader kills and restarts each coordinator node in turn, and each time waits until the running nodes
// have all the sessions. So every client loses its server, and the active coordinator fails too. Finally it kills the
// leader of orders.
func killNodesAndLeader(t *testing.T, c *brokertest.C, sessions int) {
	await := func(serving int) {
		require.Eventually(t, func() bool {
			stats := ""
			for i, n := range c.Coordinator().Nodes() {
				if n.Process() == brokersim.Running {
					stats += stat(c.ZooKeeperAddrs()[i])
				}
			}
			return strings.Count(stats, "sid=") == sessions && strings.Count(stats, "Mode: ") == serving && strings.Contains(stats, "Mode: leader")
		}, time.Minute, 50*time.Millisecond)
	}
	for _, n := range c.Coordinator().Nodes() {
		require.NoError(t, n.Kill())
		await(2)
		require.NoError(t, n.Start())
		await(3)
	}
	require.NoError(t, c.Leader("orders", 0).Kill())
}

func stat(addr string) string {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return ""
	}
	defer conn.Close()
	fmt.Fprint(conn, "stat")
	response, _ := io.ReadAll(conn)
	return string(response)
}

func TestZkCli(t *testing.T) {
	c, connect := cluster(t)
	cli := java(t, "zookeeper.xml", "org.apache.zookeeper.ZooKeeperMain", "-server", connect)
	cli.await("SyncConnected")
	cli.enter("ls /brokers/ids", `\[1, 2, 3\]`)
	cli.enter("ls -R /", state)
	cli.enter("create -c /app", "Created /app")
	cli.enter("create -e -s /app/me- here", "Created /app/me-0000000000")
	cli.enter("create -t 600000 /app/brief", "Created /app/brief")
	cli.enter("addWatch /app\nset /app/brief x", "NodeDataChanged path:/app/brief")
	cli.enter("getAcl /app", "cdrwa")
	cli.enter("whoami", "ip: 127.0.0.1")
	cli.enter("getAllChildrenNumber /app", "^2$")
	cli.enter("delete /controller", "Insufficient permission")
	cli.enter("get -w "+state, `"leader_epoch":0`)
	killNodesAndLeader(t, c, 1)
	cli.await("NodeDataChanged path:" + state)
	cli.enter("getEphemerals", `\[/app/me-0000000000\]`)
	cli.enter("deleteall /app", `NodeDeleted path:/app `)
}

func TestCurator(t *testing.T) {
	c, connect := cluster(t)
	recipes(t, c, java(t, "zookeeper.xml", "-ea", "Recipes.java", connect, state))
}

func TestKazoo(t *testing.T) {
	if err := exec.Command("python3", "-c", "import kazoo").Run(); err != nil {
		t.Skipf("no kazoo (pip install kazoo): %v", err)
	}
	c, connect := cluster(t)
	recipes(t, c, start(t, "python3", "-u", "recipes.py", connect, state))
}

// recipes injects the faults for a program that opens two sessions and makes its own assertions.
func recipes(t *testing.T, c *brokertest.C, p program) {
	p.await("^ready$")
	killNodesAndLeader(t, c, 2)
	p.enter("", "^all held$")
}

func TestGoZooKeeper(t *testing.T) {
	c, _ := cluster(t)
	connect := func() *zk.Conn {
		conn, _, err := zk.Connect(c.ZooKeeperAddrs(), 30*time.Second)
		require.NoError(t, err)
		t.Cleanup(conn.Close)
		_, err = conn.Sync("/")
		require.NoError(t, err)
		return conn
	}
	ann, bob, open := connect(), connect(), zk.WorldACL(zk.PermAll)
	lock := zk.NewLock(ann, "/app/lock", open)
	require.NoError(t, lock.Lock())
	_, _, changed, err := bob.GetW(state)
	require.NoError(t, err)
	killNodesAndLeader(t, c, 2)
	require.Equal(t, zk.EventNodeDataChanged, (<-changed).Type)
	require.NoError(t, lock.Unlock(), "its znode has outlived the nodes")
	require.NoError(t, zk.NewLock(bob, "/app/lock", open).Lock())
}

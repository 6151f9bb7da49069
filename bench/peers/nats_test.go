package peers

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
)

// nats returns NATS JetStream: three servers in this process, streams with three replicas,
// default settings. A stream corresponds to a partition, because it is NATS's unit of ordering and has its own Raft
// group.
func nats(where string) system {
	storage, how := jetstream.MemoryStorage, "in memory"
	if where == "disk" {
		storage, how = jetstream.FileStorage, "written to files, synced every two minutes"
	}
	return system{
		name:      "nats-r3",
		guarantee: "on 2 of 3 servers, " + how,
		start: func(tb testing.TB, partitions int) cluster {
			n := &natsCluster{storage: storage, streams: partitions, replicas: 3}
			n.servers = startNATS(tb, 3)
			for _, s := range n.servers {
				n.urls = append(n.urls, s.ClientURL())
			}
			n.createStreams(tb)
			return n
		},
	}
}

type natsCluster struct {
	storage  jetstream.StorageType
	streams  int
	replicas int
	servers  []*server.Server
	urls     []string
}

func (n *natsCluster) close() {
	for _, s := range n.servers {
		s.Shutdown()
		s.WaitForShutdown()
	}
}

// natsOptions returns the options of one of several servers, which reach each other at these
// ports.
func natsOptions(dir string, id int, ports []int) *server.Options {
	o := &server.Options{
		ServerName: fmt.Sprintf("node-%d", id), Host: "127.0.0.1", Port: server.RANDOM_PORT,
		JetStream: true, StoreDir: filepath.Join(dir, fmt.Sprintf("node-%d", id)),
		Cluster: server.ClusterOpts{Name: "peers", Host: "127.0.0.1", Port: ports[id]},
		NoLog:   true, NoSigs: true,
	}
	for _, port := range ports {
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats-route", Host: fmt.Sprintf("127.0.0.1:%d", port)})
	}
	return o
}

func startNATS(tb testing.TB, nodes int) (servers []*server.Server) {
	dir, ports := tb.TempDir(), freePorts(tb, nodes)
	for id := range nodes {
		s, err := server.NewServer(natsOptions(dir, id, ports))
		require.NoError(tb, err)
		go s.Start()
		servers = append(servers, s)
	}
	require.Eventually(tb, func() bool {
		leaders, current := 0, 0
		for _, s := range servers {
			if s.JetStreamIsLeader() {
				leaders++
			}
			if s.ReadyForConnections(time.Millisecond) && s.JetStreamIsCurrent() {
				current++
			}
		}
		return leaders == 1 && current == nodes
	}, 30*time.Second, 10*time.Millisecond, "no JetStream cluster")
	return servers
}

// freePorts returns unused ports. They are below the ephemeral range, so that an outgoing connection cannot take one
// before its server binds it.
func freePorts(tb testing.TB, n int) (ports []int) {
	for tries := 0; len(ports) < n; tries++ {
		port := 20_000 + rand.IntN(10_000)
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			require.Less(tb, tries, 1_000, "no free port: %v", err)
			continue
		}
		defer l.Close()
		ports = append(ports, port)
	}
	return ports
}

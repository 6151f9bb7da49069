package zookeeper

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

func TestBadInput(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		s.NoError(h.try(creation("/mine", znode.Ephemeral)))
		for _, path := range []string{"", "a", "/a/", "//", "/a/../b", "/a\x00", "/\xff", "/brokers//ids"} {
			s.ErrorIs(h.try(creation(path, znode.Persistent)), znode.ErrBadArguments, "%q", path)
			s.ErrorIs(h.try(request(jute.GetChildren).Text(path).Bool(true)), znode.ErrNoNode, "%q", path)
		}
		s.ErrorIs(h.try(creation("/a", 99)), znode.ErrBadArguments)
		s.ErrorIs(h.try(creation("/mine/a", 0)), znode.ErrNoChildrenForEphemerals)
		s.ErrorIs(h.try(request(jute.Create).Text("/a").Buffer(nil).Int(1).Int(31).Text("digest").Text("ann").Int(0)), znode.ErrInvalidACL)

		s.Zero(s.rawClient(3, znode.Session{ID: h.session.ID}).session, "a wrong password")
		s.Zero(s.rawClient(3, znode.Session{ID: 1 << 40}).session)
		s.ErrorIs(s.dial(3).try(connectRequest(1<<40, znode.Session{})), net.ErrClosed)
		s.NoError(h.try(request(jute.Ping)), "the session is where it was")

		for _, c := range []struct {
			q    jute.Fields
			want error
		}{
			{request(77), znode.ErrUnimplemented},
			{request(jute.Auth).Int(0).Text("magic").Buffer(nil), znode.ErrAuthFailed},
			{jute.Fields{}.Int(1), net.ErrClosed},
			{request(jute.SetData).Text("/mine").Buffer(make([]byte, jute.MaxFrame)).Int(-1), net.ErrClosed},
		} {
			s.ErrorIs(h.try(c.q), c.want)
			s.ErrorIs(h.try(request(jute.Ping)), net.ErrClosed)
			h = s.rawClient(2, h.session)
		}
		s.NoError(h.try(request(jute.SetData).Text("/mine").Buffer(make([]byte, jute.MaxFrame-100)).Int(0)))
		s.Contains(s.rejections(), "1048575 are allowed")
	})
}

func (s *scenario) rejections() (all string) {
	for _, e := range clustertest.Events(s.t, s.c) {
		if e.Kind == event.ClientRefused {
			all += event.Narrate(e) + "\n"
		}
	}
	return all
}

// The test runs over TCP, and also checks that a fault for a Kafka request does not affect ZooKeeper's requests.
func TestFourLetterWords(t *testing.T) {
	s := &scenario{require.New(t), t, brokertest.Start(t, brokersim.ZooKeeper(0), brokersim.Brokers(1), brokersim.Coordinators(1))}
	s.c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.Q(1)}, kmsg.Produce.Int16(), brokersim.DropRequest)
	s.create(s.connect(1), "/mine", "", zk.FlagEphemeral)
	for word, want := range map[string]string{
		"ruok": "imok", "isro": "rw", "srvr": "Mode: leader", "stat": "Clients:\n /127.0.0.1:", "mntr": "zk_ephemerals_count\t1\n",
		"dump": "\t/mine\n", "envi": "zookeeper.version=3.9.", "kill": "not executed",
	} {
		h := s.dial(1)
		fmt.Fprintln(h, word)
		response, err := io.ReadAll(h)
		s.NoError(err)
		s.Contains(string(response), want)
	}
	stats, _ := zk.FLWSrvr(s.c.ZooKeeperAddrs(), time.Minute)
	s.NoError(stats[0].Error)
	s.Equal(zk.ModeLeader, stats[0].Mode)
	s.GreaterOrEqual(stats[0].Received, int64(2))
	s.EqualValues(s.count(s.connect(1), "/"), stats[0].NodeCount)
}

func (s *scenario) count(conn *zk.Conn, path string) int {
	n := 1
	for _, name := range s.children(conn, path) {
		n += s.count(conn, znode.Join(path, name))
	}
	return n
}

func TestInvalidPortsAreRejected(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	for want, opts := range map[string][]brokersim.Option{
		"ZooKeeper(-1): each":               {brokersim.ZooKeeper(-1)},
		"between 1 and 65535":               {brokersim.ZooKeeper(65535)},
		"port 9092 is a broker's":           {brokersim.ZooKeeper(9090), brokersim.Ports(9092)},
		"choose other ports with ZooKeeper": {brokersim.ZooKeeper(taken.Addr().(*net.TCPAddr).Port), brokersim.Coordinators(1)},
	} {
		_, err := brokersim.New(t.Context(), opts...)
		require.ErrorContains(t, err, want)
	}
}

package zookeeper

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

func TestLimits_PathDepth(t *testing.T) {
	const deepest = 1000
	runScenario(t, func(s *scenario) {
		conn := s.connect(1)
		var parents []any
		for depth := 1; depth < deepest; depth++ {
			parents = append(parents, &zk.CreateRequest{Path: strings.Repeat("/a", depth), Acl: open})
		}
		for _, half := range [][]any{parents[:deepest/2], parents[deepest/2:]} {
			_, err := conn.Multi(half...)
			s.NoError(err)
		}
		path := s.create(conn, strings.Repeat("/a", deepest), "", 0)

		_, err := conn.Create(path+"/a", nil, 0, open)
		s.ErrorIs(err, zk.ErrBadArguments)
		_, err = conn.Multi(&zk.CreateRequest{Path: "/b", Acl: open}, &zk.CreateRequest{Path: path + "/", Acl: open, Flags: zk.FlagSequence})
		s.ErrorIs(err, zk.ErrBadArguments)
		s.False(s.exists(conn, "/b"))
		s.Contains(s.rejections(), "1001 levels, and 1000 are allowed")
	}, brokersim.Coordinators(1))
}

func TestLimits_TooManyWatchesAreReported(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h, name := s.rawClient(1, znode.Session{}), strings.Repeat("a", 1_000_000)
		watch := func(i int) error { return h.try(request(jute.Exists).Text(fmt.Sprint("/", i, name)).Bool(true)) }
		for i := range 67 {
			s.ErrorIs(watch(i), znode.ErrNoNode)
		}
		s.ErrorIs(watch(67), net.ErrClosed)
		s.Contains(s.rejections(), "watches take more than 64 MiB")
	}, brokersim.Coordinators(1))
}

// Responses wait for a client that reads slowly. Watch events cannot, so they fill the connection's buffer.
func TestLimits_UnreadEventsAreReported(t *testing.T) {
	testmain.OnlyFullRun(t)
	runScenario(t, func(s *scenario) {
		idle, writer, path := s.rawClient(1, znode.Session{}), s.rawClient(1, znode.Session{}), "/"+strings.Repeat("a", 1_000_000)
		s.NoError(writer.try(creation(path, znode.Persistent)))
		s.NoError(idle.try(request(jute.AddWatch).Text(path).Int(0)))
		for range 80 {
			s.NoError(writer.try(setData(path, nil, -1)))
		}
		s.Contains(s.rejections(), "more than 64 MiB unread")
	}, brokersim.Coordinators(1))
}

// The responses to reads between pipelined writes are together larger than the connection's buffer.
func TestLimits_LargeReadsBetweenWritesWaitForTheClient(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(1, znode.Session{})
		s.NoError(h.try(creation("/large", znode.Persistent)))
		s.NoError(h.try(setData("/large", make([]byte, 1_000_000), -1)))
		var requests []jute.Fields
		for range 80 {
			requests = append(requests, request(jute.Sync).Text("/"), getData("/large", false))
		}
		h.sendAll(requests)
		time.Sleep(time.Second)
		for range requests {
			s.Len(h.receive(1), 1)
		}
	}, brokersim.Coordinators(1))
}

package zookeeper

import (
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

func TestEventComesBeforeTheAnswerThatShowsIt(t *testing.T) {
	runScenario(t, func(s *scenario) {
		writes := testmain.Amount(300, 10_000)
		writer, reader := s.connect(1), s.rawClient(2, znode.Session{})
		s.NoError(reader.try(creation("/n", znode.Persistent)))
		var failed atomic.Bool
		var writing sync.WaitGroup
		defer writing.Wait()
		seen := ""
		for i := 0; seen != fmt.Sprint(writes) && !failed.Load(); i++ {
			r, err := reader.ask(request(jute.GetData).Text("/n").Bool(true))
			s.NoError(err)
			now := string(r.Buffer())
			if told := len(reader.events) == 1; told != (now != seen) {
				s.FailNow("out of order", "from %q to %q with the events %v", seen, now, reader.events)
			}
			seen, reader.events = now, nil
			runtime.Gosched()
			if i == 0 {
				writing.Go(func() {
					for n := 1; n <= writes && !failed.Load(); n++ {
						_, err := writer.Set("/n", fmt.Append(nil, n), -1)
						failed.Store(err != nil)
					}
				})
			}
		}
		s.False(failed.Load())
	})
}

func TestEventsOfEachWatchType(t *testing.T) {
	runScenario(t, func(s *scenario) {
		conn := s.connect(1)
		s.create(conn, "/a", "", 0)
		data, children := request(jute.GetData).Text("/a").Bool(true), request(jute.GetChildren).Text("/a").Bool(true)
		watchers := map[string]*rawClient{}
		for want, requests := range map[string][]jute.Fields{
			"~/a":                 {data, data},
			"*/a":                 {children},
			"+/a/b":               {request(jute.Exists).Text("/a/b").Bool(true)},
			"*/a ~/a */a -/a":     {request(jute.AddWatch).Text("/a").Int(0), data},
			"+/a/b ~/a -/a/b -/a": {request(jute.AddWatch).Text("/").Int(1), request(jute.AddWatch).Text("/a").Int(1)},
			"":                    {data, children, request(jute.RemoveWatches).Text("/a").Int(3), request(jute.GetData).Text("/a/b").Bool(true)},
		} {
			watchers[want] = s.rawClient(2, znode.Session{})
			for _, q := range requests {
				s.NotErrorIs(watchers[want].try(q), net.ErrClosed)
			}
		}
		_, err := conn.Multi(&zk.CreateRequest{Path: "/a/b", Acl: open}, &zk.SetDataRequest{Path: "/a"},
			&zk.DeleteRequest{Path: "/a/b"}, &zk.DeleteRequest{Path: "/a", Version: 1})
		s.NoError(err)
		for want, h := range watchers {
			s.Equal(want, h.takeEvents())
			s.ErrorIs(h.try(request(jute.CheckWatches).Text("/a").Int(2)), znode.ErrNoWatcher)
		}
	})
}

func TestMultiIsAllOrNothing(t *testing.T) {
	runScenario(t, func(s *scenario) {
		conn, watcher := s.connect(2), s.rawClient(3, znode.Session{})
		s.NoError(watcher.try(request(jute.AddWatch).Text("/").Int(1)))
		for want, middle := range map[error]any{
			zk.ErrBadVersion: &zk.CheckVersionRequest{Path: "/a", Version: 7},
			zk.ErrNoAuth:     &zk.DeleteRequest{Path: "/brokers/ids/1"},
		} {
			results, err := conn.Multi(&zk.CreateRequest{Path: "/a", Acl: open}, middle, &zk.CreateRequest{Path: "/b", Acl: open})
			s.ErrorIs(err, want)
			s.NoError(results[0].Error)
			s.ErrorIs(results[1].Error, want)
			s.ErrorContains(results[2].Error, "-2")
			s.False(s.exists(conn, "/a"))
			s.Empty(watcher.takeEvents())
		}
	})
}

func TestContainersAndTimesToLive(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		for _, path := range []string{"/unused", "/emptied", "/full"} {
			s.NoError(h.try(request(jute.CreateContainer).Text(path).Buffer(nil).ACL(znode.MayAll).Int(int32(znode.Container))))
		}
		s.NoError(h.try(creation("/emptied/a", znode.Ephemeral)))
		s.NoError(h.try(creation("/full/a", znode.Persistent)))
		for path, ms := range map[string]int64{"/brief": 100, "/lasting": 60_000} {
			s.NoError(h.try(request(jute.CreateTTL).Text(path).Buffer(nil).ACL(znode.MayAll).Int(int32(znode.WithTTL)).Long(ms)))
		}
		s.NoError(h.try(request(jute.CloseSession)))
		time.Sleep(7 * time.Second)
		conn := s.connect(3)
		for path, stays := range map[string]bool{"/unused": true, "/emptied": false, "/full": true, "/brief": false, "/lasting": true} {
			s.Equal(stays, s.exists(conn, path), path)
		}
	})
}

// As in ZooKeeper, the request's type decides whether a znode is a container, and its flags do not.
func TestContainers_MadeByTheRequestType(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		cases := []struct {
			code      jute.OpCode
			mode      znode.Mode
			container bool
		}{
			{jute.Create, znode.Container, false}, {jute.Create2, znode.Container, false},
			{jute.CreateContainer, znode.Container, true}, {jute.CreateContainer, znode.Persistent, true}, {jute.CreateContainer, znode.Ephemeral, true},
		}
		for i, c := range cases {
			alone, inMulti := fmt.Sprint("/alone", i), fmt.Sprint("/multi", i)
			s.NoError(h.try(request(c.code).Text(alone).Buffer(nil).ACL(znode.MayAll).Int(int32(c.mode))))
			s.NoError(h.try(request(jute.Multi).Part(c.code, 0).Text(inMulti).Buffer(nil).ACL(znode.MayAll).Int(int32(c.mode)).End()))
			s.NoError(h.try(creation(alone+"/a", znode.Ephemeral)))
			s.NoError(h.try(creation(inMulti+"/a", znode.Ephemeral)))
		}
		s.NoError(h.try(request(jute.CloseSession)))
		time.Sleep(7 * time.Second)
		conn := s.connect(3)
		for i, c := range cases {
			s.Equal(!c.container, s.exists(conn, fmt.Sprint("/alone", i)), "%+v", c)
			s.Equal(!c.container, s.exists(conn, fmt.Sprint("/multi", i)), "%+v in a multi", c)
		}
	})
}

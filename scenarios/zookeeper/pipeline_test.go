package zookeeper

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// A response is one message of the server after the handshake. A watch event has the xid -1.
type response struct {
	xid  int32
	zxid int64
	err  znode.Error
	*jute.Reader
}

// sendAll sends requests without waiting for a response. Their xids count from 0.
func (c *rawClient) sendAll(requests []jute.Fields) {
	var frames jute.Fields
	for xid, q := range requests {
		frames = frames.Buffer(append(jute.Fields{}.Int(int32(xid)), q[4:]...))
	}
	go func() { _, _ = c.Write(frames) }() // It ends with the connection at the latest.
}

// receive returns the next n messages, or fewer if the connection closes.
func (c *rawClient) receive(n int) (all []response) {
	for len(all) < n {
		frame, err := jute.ReadFrame(c)
		if err != nil {
			break
		}
		r := jute.NewReader(frame)
		all = append(all, response{r.Int(), r.Long(), znode.Error(r.Int()), r})
	}
	return all
}

func (s *scenario) delayQuorum(latency time.Duration) {
	quorum := []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)}
	s.c.Net().Latency(quorum, quorum, latency, 0)
}

func setData(path string, data []byte, version int) jute.Fields {
	return request(jute.SetData).Text(path).Buffer(data).Int(int32(version))
}

func getData(path string, watch bool) jute.Fields {
	return request(jute.GetData).Text(path).Bool(watch)
}

// increments returns n writes of which each succeeds only directly after the one before.
func increments(path string, n int) (requests []jute.Fields) {
	for version := range n {
		requests = append(requests, setData(path, nil, version))
	}
	return requests
}

func TestPipeline_WritesShareRoundTrips(t *testing.T) {
	for node := int32(1); node <= 2; node++ {
		runScenario(t, func(s *scenario) {
			h := s.rawClient(node, znode.Session{})
			s.NoError(h.try(creation("/n", znode.Persistent)))
			s.delayQuorum(10 * time.Millisecond)
			began := time.Now()
			h.sendAll(increments("/n", 500))
			responses := h.receive(500)
			s.Len(responses, 500)
			s.Less(time.Since(began), 600*time.Millisecond)
			for i, r := range responses {
				s.EqualValues(i, r.xid)
				s.Zero(r.err)
				s.True(i == 0 || r.zxid > responses[i-1].zxid, "each write has its own zxid")
			}
		})
	}
}

// A read sees the session's earlier writes and none of its later ones. The watch that it sets fires after its
// response, and before the response to the next write. A write that fails does not affect the others.
func TestPipeline_ReadsKeepTheirPlace(t *testing.T) {
	const rounds = 100
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		s.NoError(h.try(creation("/n", znode.Persistent)))
		s.delayQuorum(10 * time.Millisecond)
		var requests []jute.Fields
		for i := range rounds {
			requests = append(requests, getData("/n", true), setData("/n", []byte(strconv.Itoa(i)), i), creation("/n", znode.Persistent), getData("/n", false))
		}
		began := time.Now()
		h.sendAll(requests)
		for i := range rounds {
			r, xid := h.receive(5), int32(4*i)
			s.Len(r, 5)
			s.Equal([]int32{xid, -1, xid + 1, xid + 2, xid + 3}, []int32{r[0].xid, r[1].xid, r[2].xid, r[3].xid, r[4].xid})
			s.Zero(r[2].err)
			s.Equal(znode.ErrNodeExists, r[3].err)
			s.Equal(strconv.Itoa(i), r[4].Text())
		}
		s.Less(time.Since(began), time.Second)
	})
}

// A write to one of Kafka's znodes and the end of the session are not pipelined, but keep their place too.
func TestPipeline_OtherRequestsKeepTheirPlace(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		topic := request(jute.Create).Text("/brokers/topics/orders").Text(`{"partitions":{"0":[1]}}`).ACL(znode.MayAll).Int(0)
		h.sendAll([]jute.Fields{
			creation("/a", znode.Persistent), getData("/brokers/topics/orders", false), topic, getData("/brokers/topics/orders", false),
			creation("/a/b", znode.Persistent), request(jute.CloseSession), creation("/late", znode.Persistent),
		})
		var errs []znode.Error
		for _, r := range h.receive(7) {
			errs = append(errs, r.err)
		}
		s.Equal([]znode.Error{0, znode.ErrNoNode, 0, 0, 0, 0}, errs)
		s.False(s.exists(s.connect(3), "/late"))
	})
}

// The active node dies among the writes. Those that take effect are the first ones, with no gap, and they include
// every write that has a response.
func TestPipeline_FailoverLeavesAPrefix(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		s.NoError(h.try(creation("/jobs", znode.Persistent)))
		s.delayQuorum(10 * time.Millisecond)
		var requests []jute.Fields
		for i := range 500 {
			requests = append(requests, creation(fmt.Sprintf("/jobs/%03d", i), znode.Persistent))
		}
		h.sendAll(requests)
		answered := len(h.receive(100))
		s.NoError(s.node(1).Kill())
		answered += len(h.receive(400))

		names := s.children(s.connect(3), "/jobs")
		s.GreaterOrEqual(len(names), answered)
		s.Less(len(names), 500)
		s.Equal(fmt.Sprintf("%03d", len(names)-1), names[len(names)-1])
	})
}

// The writes take longer than the session's timeout, so the client must get responses in between.
func TestPipeline_RespondsWhileLaterWritesWait(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		s.NoError(h.try(creation("/n", znode.Ephemeral)))
		s.delayQuorum(timeout / 25)
		began := time.Now()
		h.sendAll(increments("/n", 1000))
		for range 1000 {
			waiting := time.Now()
			s.Len(h.receive(1), 1)
			s.Less(time.Since(waiting), timeout/2)
		}
		s.Greater(time.Since(began), timeout)
		s.NoError(h.try(getData("/n", false)))
	})
}

// The writes that travel to the active node together are larger than any request that a broker accepts.
func TestPipeline_IgnoresTheRequestLimitOfBrokers(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(2, znode.Session{})
		s.NoError(h.try(creation("/n", znode.Persistent)))
		s.delayQuorum(time.Millisecond)
		var requests []jute.Fields
		for version := range 12 {
			requests = append(requests, setData("/n", make([]byte, 500_000), version))
		}
		h.sendAll(requests)
		s.Len(h.receive(12), 12)
	}, brokersim.BrokerConfig("socket.request.max.bytes=1000000"))
}

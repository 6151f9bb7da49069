package peers

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/wire"
)

// nothing returns the no-op baseline: three brokers that read and acknowledge produce requests without storing or
// checking them. It measures only the client and the network, so no real server can be faster.
func nothing() system {
	return system{
		name:      "nothing",
		guarantee: "not stored: it is read and discarded. A no-op baseline",
		start: func(tb testing.TB, partitions int) cluster {
			return startNothing(tb, partitions, unreplicated, onLoopback)
		},
	}
}

// nothingInMemory is the no-op baseline with clients that connect over brokersim's in-memory network.
func nothingInMemory() system {
	c := nothing()
	c.start = func(tb testing.TB, partitions int) cluster {
		n := network.New(1)
		s := startNothing(tb, partitions, unreplicated, func(i int) (net.Listener, error) {
			broker := fmt.Sprintf("broker-%d", i+1)
			return n.Host(broker).Listen(broker+":9092", true)
		})
		s.dial = n.Host("clients").DialContext
		return s
	}
	return c
}

// nothingViaChannels is the no-op baseline in which two other goroutines copy each request before it is acknowledged.
// This is the minimum cost of replication to two followers in one process, since it uses channels instead of network
// messages that can be cut, delayed or lost.
func nothingViaChannels() system {
	return nothingWith("nothing-rf3", "not stored: two goroutines copy and discard it",
		func(testing.TB) replication { return viaChannels("") })
}

// nothingViaFetch is like nothingViaChannels, but the followers send Fetch requests over the simulated network. All
// three replicas compute a checksum. There are no logs, sessions, epochs or ISRs.
func nothingViaFetch() system {
	return nothingWith("nothing-fetched", "not stored: two goroutines fetch, check and discard it", viaFetch)
}

// nothingWithChecksums is the no-op baseline plus the per-byte work that three in-memory replicas need: one stored
// copy and three checksums. It uses no other goroutines and parses no records.
func nothingWithChecksums() system {
	return nothingWith("nothing-checked", "in memory, once, without an index; its checksum is computed three times", withChecksums)
}

// nothingOnDisk is like nothingViaChannels, but the broker and both followers each write the request to their own file
// with one write(2) before the ack. This is the minimum cost of three copies in the page cache.
func nothingOnDisk() system {
	return nothingWith("nothing-rf3", "written to three files without an index",
		func(tb testing.TB) replication { return viaChannels(tb.TempDir()) })
}

// nothingWith returns a no-op baseline that uses the given replication.
func nothingWith(name, guarantee string, replicate func(testing.TB) replication) system {
	return system{name: name, guarantee: guarantee + ". A no-op baseline", start: func(tb testing.TB, partitions int) cluster {
		return startNothing(tb, partitions, replicate(tb), onLoopback)
	}}
}

func onLoopback(int) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }

type noopServer struct {
	brokers    []net.Listener
	partitions int
	ends       []atomic.Int64 // by partition: how many records were sent to it
	replicate  replication
	conns      sync.WaitGroup
}

func startNothing(tb testing.TB, partitions int, replicate replication, listen func(broker int) (net.Listener, error)) *kafkaAPICluster {
	f := &noopServer{partitions: partitions, ends: make([]atomic.Int64, partitions), replicate: replicate}
	s := &kafkaAPICluster{topic: topic, stop: func() { f.close(tb) }}
	for i := range 3 {
		l, err := listen(i)
		require.NoError(tb, err)
		f.brokers, s.addrs = append(f.brokers, l), append(s.addrs, l.Addr().String())
	}
	for _, l := range f.brokers {
		f.conns.Go(func() {
			for {
				nc, err := l.Accept()
				if err != nil {
					return
				}
				f.conns.Go(func() { f.serve(nc) })
			}
		})
	}
	return s
}

// close waits until the clients are gone.
func (s *noopServer) close(tb testing.TB) {
	for _, l := range s.brokers {
		require.NoError(tb, l.Close())
	}
	s.conns.Wait()
}

// serve reads requests and writes the responses, all in one goroutine.
func (s *noopServer) serve(nc net.Conn) {
	defer nc.Close()
	forward, stop := s.replicate(&s.conns)
	defer stop()
	r, head := bufio.NewReaderSize(nc, 8<<10), make([]byte, 4)
	var frame, encoded []byte
	for {
		if _, err := io.ReadFull(r, head); err != nil {
			return
		}
		size := int(binary.BigEndian.Uint32(head))
		if size > cap(frame) {
			frame = make([]byte, size)
		}
		frame = frame[:size]
		if _, err := io.ReadFull(r, frame); err != nil {
			return
		}
		h, body, _, err := wire.ParseHeader(frame)
		if err != nil {
			return
		}
		req := kmsg.RequestForKey(h.Key)
		req.SetVersion(h.Version)
		if err := req.ReadFrom(body); err != nil {
			return
		}
		resp := req.ResponseKind()
		resp.SetVersion(h.Version)
		s.fillResponse(req, resp)
		if req.Key() == int16(kmsg.Produce) {
			forward(frame)
		}
		encoded = wire.AppendResponse(encoded[:0], h.CorrelationID, resp)
		if _, err := nc.Write(encoded); err != nil {
			return
		}
	}
}

func (s *noopServer) fillResponse(req kmsg.Request, to kmsg.Response) {
	switch resp := to.(type) {
	case *kmsg.ApiVersionsResponse:
		for key, most := range map[int16]int16{0: 9, 2: 5, 3: 9, 18: 3, 22: 4} {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: most})
		}
	case *kmsg.MetadataResponse:
		s.describe(resp)
	case *kmsg.InitProducerIDResponse:
		resp.ProducerID = 1
	case *kmsg.ProduceResponse:
		for _, t := range req.(*kmsg.ProduceRequest).Topics {
			of := kmsg.NewProduceResponseTopic()
			of.Topic = t.Topic
			for _, p := range t.Partitions {
				const countAt = 57 // in a batch of format 2
				records := int64(binary.BigEndian.Uint32(p.Records[countAt:]))
				a := kmsg.NewProduceResponseTopicPartition()
				a.Partition, a.BaseOffset = p.Partition, s.ends[p.Partition].Add(records)-records
				of.Partitions = append(of.Partitions, a)
			}
			resp.Topics = append(resp.Topics, of)
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range req.(*kmsg.ListOffsetsRequest).Topics {
			of := kmsg.NewListOffsetsResponseTopic()
			of.Topic = t.Topic
			for _, p := range t.Partitions {
				a := kmsg.NewListOffsetsResponseTopicPartition()
				a.Partition, a.Offset = p.Partition, s.ends[p.Partition].Load()
				of.Partitions = append(of.Partitions, a)
			}
			resp.Topics = append(resp.Topics, of)
		}
	}
}

func (s *noopServer) describe(resp *kmsg.MetadataResponse) {
	for i, l := range s.brokers {
		host, port, _ := net.SplitHostPort(l.Addr().String())
		number, _ := strconv.Atoi(port)
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = int32(i), host, int32(number)
		resp.Brokers = append(resp.Brokers, b)
	}
	t := kmsg.NewMetadataResponseTopic()
	t.Topic = kmsg.StringPtr(topic)
	for i := range s.partitions {
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Partition, p.Leader = int32(i), int32(i%len(s.brokers))
		p.Replicas, p.ISR = []int32{p.Leader}, []int32{p.Leader}
		t.Partitions = append(t.Partitions, p)
	}
	resp.Topics = append(resp.Topics, t)
}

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

	"github.com/brokersim/brokersim/internal/network"
	"github.com/brokersim/brokersim/wire"
)

// nothing is not a system, but what remains of any system if its own work costs nothing: three
// brokers that read a produce request and acknowledge it, without keeping or checking a byte. Its
// figures contain what the client and the network cost every system, so no server does better.
func nothing() contender {
	return contender{
		name:    "nothing",
		promise: "nowhere: it is read and forgotten. A limit, not a system",
		start: func(tb testing.TB, partitions int) cluster {
			return startNothing(tb, partitions, unreplicated, onLoopback)
		},
	}
}

// nothingInMemory is nothing with clients that connect over brokersim's network in memory.
func nothingInMemory() contender {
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

// nothingTwiceTold is nothing, but before a record is acknowledged two other goroutines have
// copied it and said so. That is the least that replication to two followers in the same process
// can cost: they are told through channels, not in messages that can be cut, delayed or lost.
func nothingTwiceTold() contender {
	return nothingBut("nothing-rf3", "nowhere: two goroutines are told, and forget it",
		func(testing.TB) replication { return told("") })
}

// nothingTwiceFetched is nothingTwiceTold by Kafka's protocol, over a network that could be cut. Each
// of the three computes a checksum. None has a log, a session, an epoch or an ISR.
func nothingTwiceFetched() contender {
	return nothingBut("nothing-fetched", "nowhere: two goroutines fetch it, check it, and forget it", fetched)
}

// nothingThriceChecked is nothing with the work on the bytes that three replicas in memory cannot do without:
// one copy that is kept, and a checksum for each. No goroutine is told, and no record is looked at.
func nothingThriceChecked() contender {
	return nothingBut("nothing-checked", "in memory, once, where nobody could find it; its checksum is computed three times", checked)
}

// nothingWritten is nothingTwiceTold on disk: the broker and both goroutines each write the
// request to a file of their own, with one write(2), before it is acknowledged. That is the least
// that three copies in the page cache can cost.
func nothingWritten() contender {
	return nothingBut("nothing-rf3", "written to three files that nobody could read",
		func(tb testing.TB) replication { return told(tb.TempDir()) })
}

// nothingBut is nothing that replicates in some way.
func nothingBut(name, promise string, replicate func(testing.TB) replication) contender {
	return contender{name: name, promise: promise + ". A limit, not a system", start: func(tb testing.TB, partitions int) cluster {
		return startNothing(tb, partitions, replicate(tb), onLoopback)
	}}
}

func onLoopback(int) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }

type forgetful struct {
	brokers    []net.Listener
	partitions int
	ends       []atomic.Int64 // by partition: how many records were sent to it
	replicate  replication
	conns      sync.WaitGroup
}

func startNothing(tb testing.TB, partitions int, replicate replication, listen func(broker int) (net.Listener, error)) *speaker {
	f := &forgetful{partitions: partitions, ends: make([]atomic.Int64, partitions), replicate: replicate}
	s := &speaker{topic: topic, stop: func() { f.close(tb) }}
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
func (f *forgetful) close(tb testing.TB) {
	for _, l := range f.brokers {
		require.NoError(tb, l.Close())
	}
	f.conns.Wait()
}

// serve reads requests and answers them, all in one goroutine.
func (f *forgetful) serve(nc net.Conn) {
	defer nc.Close()
	tell, stop := f.replicate(&f.conns)
	defer stop()
	r, head := bufio.NewReaderSize(nc, 8<<10), make([]byte, 4)
	var frame, answer []byte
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
		f.answer(req, resp)
		if req.Key() == int16(kmsg.Produce) {
			tell(frame)
		}
		answer = wire.AppendResponse(answer[:0], h.CorrelationID, resp)
		if _, err := nc.Write(answer); err != nil {
			return
		}
	}
}

func (f *forgetful) answer(req kmsg.Request, to kmsg.Response) {
	switch resp := to.(type) {
	case *kmsg.ApiVersionsResponse:
		for key, most := range map[int16]int16{0: 9, 2: 5, 3: 9, 18: 3, 22: 4} {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: most})
		}
	case *kmsg.MetadataResponse:
		f.describe(resp)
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
				a.Partition, a.BaseOffset = p.Partition, f.ends[p.Partition].Add(records)-records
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
				a.Partition, a.Offset = p.Partition, f.ends[p.Partition].Load()
				of.Partitions = append(of.Partitions, a)
			}
			resp.Topics = append(resp.Topics, of)
		}
	}
}

func (f *forgetful) describe(resp *kmsg.MetadataResponse) {
	for i, l := range f.brokers {
		host, port, _ := net.SplitHostPort(l.Addr().String())
		number, _ := strconv.Atoi(port)
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = int32(i), host, int32(number)
		resp.Brokers = append(resp.Brokers, b)
	}
	t := kmsg.NewMetadataResponseTopic()
	t.Topic = kmsg.StringPtr(topic)
	for i := range f.partitions {
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Partition, p.Leader = int32(i), int32(i%len(f.brokers))
		p.Replicas, p.ISR = []int32{p.Leader}, []int32{p.Leader}
		t.Partitions = append(t.Partitions, p)
	}
	resp.Topics = append(resp.Topics, t)
}

package network

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	produceKey  = 0
	fetchKey    = 1
	metadataKey = 3
)

func request(key int16, id int32, body string) []byte {
	b := make([]byte, 4, 64)
	b = binary.BigEndian.AppendUint16(b, uint16(key))
	b = binary.BigEndian.AppendUint16(b, 3)
	b = binary.BigEndian.AppendUint32(b, uint32(id))
	b = append(b, 0xff, 0xff) // no client id
	b = append(b, body...)
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

func frameOf(id int32, body string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(id)), body...)
}

func withLength(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}

// A kafkaConn is a Kafka connection whose server responds to each request with the request's own body and
// records which requests it has processed.
type kafkaConn struct {
	t      *testing.T
	net    *Network
	client net.Conn
	server net.Conn
	mu     sync.Mutex
	done   []string
}

func newKafkaConn(t *testing.T, n *Network, transport string) *kafkaConn {
	k := &kafkaConn{t: t, net: n}
	k.client, k.server = pairOn(t, n, transport)
	go k.serve()
	return k
}

func (k *kafkaConn) serve() {
	for {
		frame, err := readFrame(k.server)
		if err != nil {
			k.server.Close()
			return
		}
		m, _ := (&scanner{}).parse(frame)
		body := string(frame[10:])
		k.mu.Lock()
		k.done = append(k.done, body)
		k.mu.Unlock()
		if isAcksZeroProduce(m) {
			continue
		}
		k.server.Write(withLength(frameOf(m.CorrelationID, "re: "+body)))
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(head[:]))
	_, err := io.ReadFull(r, frame)
	return frame, err
}

func (k *kafkaConn) sendRequest(key int16, id int32, body string) {
	_, err := k.client.Write(request(key, id, body))
	require.NoError(k.t, err)
}

func (k *kafkaConn) requireResponse(id int32, body string) {
	k.t.Helper()
	frame, err := readFrame(k.client)
	require.NoError(k.t, err)
	require.Equal(k.t, frameOf(id, body), frame)
}

func (k *kafkaConn) requireReset() {
	k.t.Helper()
	_, err := k.client.Read(make([]byte, 1))
	require.ErrorIs(k.t, err, syscall.ECONNRESET)
}

func (k *kafkaConn) effects() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.done
}

// overEachTransport runs f over a memory connection in virtual time, and over real sockets.
func overEachTransport(t *testing.T, f func(k *kafkaConn)) {
	t.Run("memory", func(t *testing.T) {
		inVirtualTime(t, func(t *testing.T, n *Network) { f(newKafkaConn(t, n, "memory")) })
	})
	t.Run("tcp", func(t *testing.T) {
		n := New(1)
		defer n.Close()
		f(newKafkaConn(t, n, "tcp"))
	})
}

func TestDropRequest(t *testing.T) {
	overEachTransport(t, func(k *kafkaConn) {
		k.sendRequest(metadataKey, 1, "before")
		k.requireResponse(1, "re: before")
		k.net.Intercept(clients, broker, metadataKey, DropRequest)
		k.sendRequest(fetchKey, 2, "another key")
		k.requireResponse(2, "re: another key")
		k.sendRequest(metadataKey, 3, "lost")
		k.requireReset()
		require.Equal(k.t, []string{"before", "another key"}, k.effects())
	})
}

func TestDropResponse(t *testing.T) {
	overEachTransport(t, func(k *kafkaConn) {
		k.net.Intercept(clients, broker, metadataKey, DropResponse)
		k.sendRequest(fetchKey, 1, "first")
		k.sendRequest(metadataKey, 2, "done but not told")
		k.requireResponse(1, "re: first")
		k.requireReset()
		require.Equal(k.t, []string{"first", "done but not told"}, k.effects())
	})
}

func TestAnswerKeepsTheOrder(t *testing.T) {
	overEachTransport(t, func(k *kafkaConn) {
		heal := k.net.Intercept(clients, broker, metadataKey, Answer(0, func(request Message) []byte {
			return frameOf(request.CorrelationID, "made up")
		}))
		var all []byte
		for id := range int32(6) {
			all = append(all, request([]int16{fetchKey, metadataKey}[id%2], id, fmt.Sprint(id))...)
		}
		for len(all) > 0 { // in writes that do not match the messages
			m := min(5, len(all))
			writeString(k.t, k.client, string(all[:m]))
			all = all[m:]
		}
		for id := range int32(6) {
			k.requireResponse(id, []string{fmt.Sprint("re: ", id), "made up"}[id%2])
		}
		require.Equal(k.t, []string{"0", "2", "4"}, k.effects())
		heal()
		k.sendRequest(metadataKey, 7, "real")
		k.requireResponse(7, "re: real")
	})
}

// acksZero is the body of a produce request that gets no response.
const acksZero = "\xff\xff\x00\x00rest"

func TestAnswer_AfterAProduceWithAcksZero(t *testing.T) {
	overEachTransport(t, func(k *kafkaConn) {
		k.net.Intercept(clients, broker, metadataKey, Answer(0, func(Message) []byte { return frameOf(2, "made up") }))
		k.sendRequest(produceKey, 1, acksZero)
		k.sendRequest(metadataKey, 2, "m")
		k.requireResponse(2, "made up")
	})
}

func TestDelayDelaysWhatFollows(t *testing.T) {
	overEachTransport(t, func(k *kafkaConn) {
		k.net.Intercept(clients, broker, metadataKey, Delay(50*time.Millisecond))
		began := time.Now()
		k.sendRequest(fetchKey, 1, "a")
		k.requireResponse(1, "re: a")
		quick := time.Since(began)
		k.sendRequest(metadataKey, 2, "b")
		k.sendRequest(fetchKey, 3, "c")
		k.requireResponse(2, "re: b")
		require.GreaterOrEqual(k.t, time.Since(began), 50*time.Millisecond)
		require.Less(k.t, quick, 50*time.Millisecond)
		k.requireResponse(3, "re: c")
	})
}

func TestHoldAndRelease(t *testing.T) {
	for _, what := range []string{"request", "response"} {
		t.Run(what, func(t *testing.T) {
			overEachTransport(t, func(k *kafkaConn) {
				release, seen := make(chan struct{}), make(chan Message, 1)
				once := sync.Once{}
				hold := func(m Message) (v Verdict) {
					once.Do(func() {
						m.Frame = nil // only valid during the call
						seen <- m
						v.Until = release
					})
					return v
				}
				if what == "request" {
					k.net.Intercept(clients, broker, metadataKey, hold)
				} else {
					k.net.Intercept(clients, broker, metadataKey, func(Message) Verdict { return Verdict{OnResponse: hold} })
				}
				k.sendRequest(metadataKey, 1, "held")
				m := <-seen
				require.Equal(k.t, int32(1), m.CorrelationID)
				require.Equal(k.t, what == "response", m.Response)
				k.sendRequest(metadataKey, 2, "following")
				require.NoError(k.t, k.client.SetReadDeadline(time.Now().Add(30*time.Millisecond)))
				_, err := k.client.Read(make([]byte, 1))
				requireTimeout(k.t, err)
				require.NoError(k.t, k.client.SetReadDeadline(time.Time{}))
				if what == "request" {
					require.Empty(k.t, k.effects())
				}
				close(release)
				k.requireResponse(1, "re: held")
				k.requireResponse(2, "re: following")
			})
		})
	}
}

// Nodes respond to each other in any order, and each response gets the verdict of its own request.
func TestAnOvertakenResponseIsStillIntercepted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		client, server := pairOn(t, n, "memory")
		release := make(chan struct{})
		n.Intercept(clients, broker, metadataKey, HoldResponse(release))
		n.Intercept(clients, broker, produceKey, DropResponse)
		for id, key := range []int16{produceKey, metadataKey, fetchKey, fetchKey} {
			writeString(t, client, string(request(key, int32(id), "")))
			_, err := readFrame(server)
			require.NoError(t, err)
		}
		got := watch(client)
		answer := func(id int32) { writeString(t, server, string(withLength(frameOf(id, "")))) }
		answer(3)
		require.Len(t, got.list(), 1)
		answer(2)
		require.Len(t, got.list(), 2)
		answer(1)
		require.Len(t, got.list(), 2, "it is held")
		close(release)
		require.Len(t, got.list(), 3)
		answer(0)
		require.ErrorIs(t, got.end(), syscall.ECONNRESET)
		require.Len(t, got.list(), 4, "the end, and no answer before it")
	})
}

// The network cannot know that a request will never get a response, so it tracks only a limited number of requests.
func TestRequestsThatAreNeverAnsweredAreForgotten(t *testing.T) {
	x := &requestTracker{inject: func([]injectedResponse) {}}
	action := Action(func(Message) Verdict { return Verdict{} })
	for id := range int32(3 * maxPending) {
		x.addRequest(pendingRequest{id: id, onResponse: action})
		if id%2 == 1 {
			do, _, _ := x.matchResponse(id)
			require.NotNil(t, do)
		}
	}
	require.Len(t, x.overtaken, maxPending)
	require.EqualValues(t, maxPending, x.intercepted.Load())
	for id := range int32(3 * maxPending) {
		x.matchResponse(id)
	}
	require.False(t, x.hasIntercepted())
}

func TestAHeldMessageDoesNotOutliveTheNetwork(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		k := newKafkaConn(t, n, "memory")
		n.Intercept(clients, broker, metadataKey, func(Message) Verdict { return Verdict{Until: make(chan struct{})} })
		k.sendRequest(metadataKey, 1, "held for ever")
		synctest.Wait() // Close must join the waiting goroutine, or synctest reports a deadlock
	})
}

func TestIntercept_AppliesToOneDirection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, n *Network) {
		k := newKafkaConn(t, n, "memory")
		n.Intercept(broker, clients, metadataKey, DropRequest) // requests of the broker: there are none
		k.sendRequest(metadataKey, 1, "a")
		k.requireResponse(1, "re: a")
	})
}

func TestStreamsThatAreNotKafkasPass(t *testing.T) {
	for name, stream := range map[string][]byte{
		"HTTP":          []byte("GET / HTTP/1.1\r\nHost: broker-1\r\n\r\n"),
		"negative":      {0xff, 0xff, 0xff, 0xff, 1, 2, 3, 4, 5, 6, 7, 8},
		"tiny frames":   append(withLength(nil), withLength([]byte{1, 2, 3})...),
		"ends too soon": {0, 0, 1, 0, 9},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				client, server := pairOn(t, n, "memory")
				n.Intercept(clients, broker, metadataKey, DropRequest)
				go func() {
					for i := range stream {
						client.Write(stream[i : i+1])
					}
				}()
				want := len(stream)
				if name == "ends too soon" {
					want = 0 // it is still being buffered
				}
				got := make([]byte, len(stream))
				require.NoError(t, server.SetReadDeadline(time.Now().Add(time.Second)))
				m, _ := io.ReadFull(server, got)
				require.Equal(t, stream[:want], got[:m])
			})
		})
	}
}

func FuzzScanner(f *testing.F) {
	f.Add(append(request(metadataKey, 1, "a"), request(produceKey, 2, acksZero)...), uint8(7), true)
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"), uint8(1), false)
	f.Add(withLength(frameOf(3, "x")), uint8(3), true)
	f.Fuzz(func(t *testing.T, stream []byte, step uint8, hooked bool) {
		n := New(1)
		defer n.Close()
		l := n.link("a", "b")
		x := &requestTracker{reset: func() {}, inject: func([]injectedResponse) {}}
		if hooked {
			n.Intercept([]string{"a"}, []string{"b"}, metadataKey, func(Message) Verdict { return Verdict{Delay: 1} })
		}
		for _, s := range []*scanner{{tracker: x}, {tracker: x, response: true}} {
			var passed []byte
			for rest := stream; len(rest) > 0; {
				m := min(int(step)+1, len(rest))
				b := rest[:m]
				rest = rest[m:]
				for len(b) > 0 {
					var out []byte
					out, _, b = s.next(b, l)
					passed = append(passed, out...)
				}
			}
			passed = append(passed, s.buffered...)
			require.Equal(t, len(stream), len(passed), "no byte is lost or added")
		}
	})
}

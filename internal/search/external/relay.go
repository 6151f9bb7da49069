package external

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// A relay gives one instance a loopback port for each broker, and passes its messages to the cluster in memory. The port
// tells whose connection it is, which a client id cannot.
type relay struct {
	connect   func(ctx context.Context, broker string, filter func(io.Reader) io.Reader) (net.Conn, watcher, error)
	fail      func(error) // is called if the program uses the relay wrongly
	listeners []net.Listener
	ports     []int32

	ctx        context.Context
	cancel     context.CancelFunc
	slots      chan struct{} // one for each open connection
	goroutines sync.WaitGroup
}

// A watcher is called before a request is passed on. If it returns a function, that is called with the response,
// and may change the offsets in that of an OffsetFetch.
type watcher func(request kmsg.Request, size int) func(kmsg.Response)

// The limits of a relay.
const (
	maxFrameBytes  = 100 << 20 // Kafka's socket.request.max.bytes
	maxConnections = 256
	maxUnanswered  = 4096 // on one connection
)

var errTLS = errors.New("the program connects with TLS, and the search cannot read encrypted requests; set its security.protocol to PLAINTEXT")

// listen opens the ports.
func (r *relay) listen(brokers []string) error {
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.slots = make(chan struct{}, maxConnections)
	for range brokers {
		l, err := net.Listen("tcp", loopback+":0")
		if err != nil {
			return fmt.Errorf("cannot open a port for the program: %w", err)
		}
		r.listeners, r.ports = append(r.listeners, l), append(r.ports, int32(l.Addr().(*net.TCPAddr).Port))
	}
	for i, l := range r.listeners {
		r.goroutines.Go(func() { r.accept(l, brokers[i]) })
	}
	return nil
}

func (r *relay) bootstrap() string {
	var addrs []string
	for _, l := range r.listeners {
		addrs = append(addrs, l.Addr().String())
	}
	return strings.Join(addrs, ",")
}

func (r *relay) close() {
	r.cancel()
	for _, l := range r.listeners {
		l.Close()
	}
	r.goroutines.Wait()
}

func (r *relay) accept(l net.Listener, broker string) {
	for {
		outer, err := l.Accept()
		if err != nil {
			if r.ctx.Err() == nil {
				r.fail(fmt.Errorf("cannot accept a connection of the program; try a lower --parallel: %w", err))
			}
			return
		}
		select {
		case r.slots <- struct{}{}:
			r.goroutines.Go(func() {
				r.serve(outer, broker)
				<-r.slots
			})
		default:
			outer.Close()
		}
	}
}

func (r *relay) serve(outer net.Conn, broker string) {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { outer.Close() })
	responses := &responseFilter{ports: r.ports}
	inner, watch, err := r.connect(ctx, broker, func(source io.Reader) io.Reader {
		responses.source = source
		return responses
	})
	if err != nil {
		return
	}
	defer inner.Close()
	context.AfterFunc(ctx, func() { inner.Close() })
	r.goroutines.Go(func() {
		defer cancel()
		_, _ = io.Copy(outer, struct{ io.Reader }{inner})
	})
	for {
		frame, err := readFrame(outer)
		if errors.Is(err, errTLS) {
			r.fail(err)
		}
		if err != nil {
			return
		}
		// The broker decides what becomes of a request that cannot be decoded.
		if header, request, err := wire.DecodeRequest(frame[4:]); err == nil {
			responses.expect(awaited{header.CorrelationID, request.ResponseKind(), watch(request, len(frame))})
		}
		if _, err := inner.Write(frame); err != nil {
			return
		}
	}
}

// readFrame returns a message with its length. It allocates memory only for bytes that arrive.
func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(head[:]))
	switch {
	case head[0] == 0x16 && head[1] == 3:
		return nil, errTLS
	case size < 4 || size > maxFrameBytes:
		return nil, fmt.Errorf("a message cannot have %d bytes", size)
	}
	body, err := io.ReadAll(io.LimitReader(r, size))
	if err == nil && int64(len(body)) < size {
		err = io.ErrUnexpectedEOF
	}
	return append(head[:], body...), err
}

// A responseFilter reads a broker's responses, shows them to their watchers, and redirects their addresses.
type responseFilter struct {
	source io.Reader
	ports  []int32
	unread []byte

	mu      sync.Mutex
	awaited []awaited // oldest first
}

type awaited struct {
	correlationID int32
	response      kmsg.Response // empty, with the version of the request
	watch         func(kmsg.Response)
}

func (f *responseFilter) expect(a awaited) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.awaited = append(f.awaited[max(0, len(f.awaited)+1-maxUnanswered):], a) // a Produce with acks=0 gets no response
}

func (f *responseFilter) take(correlationID int32) (a awaited, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.awaited, func(a awaited) bool { return a.correlationID == correlationID })
	if i < 0 {
		return a, false
	}
	a, f.awaited = f.awaited[i], f.awaited[i+1:] // a broker responds in order
	return a, true
}

func (f *responseFilter) Read(b []byte) (int, error) {
	if len(f.unread) == 0 {
		frame, err := readFrame(f.source)
		if err != nil {
			return 0, err
		}
		f.unread = f.filter(frame)
	}
	n := copy(b, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

func (f *responseFilter) filter(frame []byte) []byte {
	a, ok := f.take(int32(binary.BigEndian.Uint32(frame[4:])))
	if !ok {
		return frame
	}
	if _, err := wire.DecodeResponse(frame[4:], a.response); err != nil {
		return frame
	}
	if a.watch != nil {
		a.watch(a.response)
	}
	if redirect(a.response, f.ports) || a.response.Key() == kmsg.OffsetFetch.Int16() {
		return wire.AppendResponse(nil, a.correlationID, a.response)
	}
	return frame
}

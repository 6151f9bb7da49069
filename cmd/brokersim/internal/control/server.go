package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

// A Backend is the running cluster that a Server controls.
type Backend struct {
	Cluster *brokersim.Cluster
	Shell   *shell.Shell
	// Info returns the current addresses.
	Info func() Info
	// Check returns an error for each invariant that the cluster violates.
	Check func() []error
}

// maxRequests limits the requests in progress. The routes for monitoring do not count, so that a probe never fails
// because clients are waiting for conditions.
const maxRequests = 256

// ioTimeout limits the time that a client may take to send a request or to read a response.
const ioTimeout = 30 * time.Second

// A Server serves the control API. Until it has a backend it is healthy, but not ready.
type Server struct {
	token   string
	backend atomic.Pointer[Backend]
	mux     *http.ServeMux
	http    http.Server
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	serving sync.WaitGroup

	requests chan struct{} // has an element for each request in progress
	scraping chan struct{} // a one-slot lock, so that clients without a token cause one snapshot at a time
}

// NewServer returns a server that does not listen yet. If token is not "", requests must carry it.
func NewServer(token string) *Server {
	s := &Server{token: token, mux: http.NewServeMux(), requests: make(chan struct{}, maxRequests), scraping: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.http = http.Server{Handler: s, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: ioTimeout, MaxHeaderBytes: 16 << 10}
	for _, r := range routes {
		s.mux.HandleFunc(r.method+" "+r.path, func(w http.ResponseWriter, req *http.Request) { s.serve(r, w, req) })
	}
	s.mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { writeError(w, noSuchRoute(w, r)) })
	return s
}

// Listen serves the API at an address, and returns its URL for clients on this machine. Port 0 selects a free port.
func (s *Server) Listen(at netip.AddrPort) (url string, _ error) {
	if err := CheckAddress(at.Addr(), s.token); err != nil {
		return "", err
	}
	l, err := net.Listen("tcp", at.String())
	if err != nil {
		return "", err
	}
	s.serving.Go(func() { _ = s.http.Serve(l) }) // it ends with ErrServerClosed
	host := at.Addr()
	if host.IsUnspecified() {
		host = Loopback
	}
	return "http://" + netip.AddrPortFrom(host, l.Addr().(*net.TCPAddr).AddrPort().Port()).String(), nil
}

// Patterns returns the patterns under which another server on loopback can pass requests to a Server.
func Patterns() []string { return []string{"/v1/", "/healthz", "/readyz", "/metrics"} }

// SetBackend makes the server ready, or with nil no longer ready.
func (s *Server) SetBackend(b *Backend) { s.backend.Store(b) }

// Close stops the server and waits for its requests. The caller must close the cluster first, because only that
// aborts a command such as "stop".
func (s *Server) Close() {
	s.cancel()
	_ = s.http.Close()
	s.serving.Wait()
	for range maxRequests {
		s.requests <- struct{}{}
	}
	s.scraping <- struct{}{}
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	if err := checkAccess(r, s.token); err != nil {
		writeError(w, err)
		return
	}
	s.mux.ServeHTTP(w, r)
}

func (s *Server) serve(r route, w http.ResponseWriter, req *http.Request) {
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	if !r.open {
		select {
		case s.requests <- struct{}{}:
			defer func() { <-s.requests }()
		default:
			writeError(w, statusErrorf(http.StatusServiceUnavailable, "%d requests are in progress; try again when some have ended", maxRequests))
			return
		}
	}
	b := s.backend.Load()
	if b == nil && !r.withoutCluster {
		writeError(w, errNotReady)
		return
	}
	req = req.WithContext(ctx)
	req.Body = http.MaxBytesReader(w, req.Body, maxBodyBytes)
	if response, err := r.handle(call{s, b, req}); err != nil {
		writeError(w, err)
	} else {
		write(w, http.StatusOK, response)
	}
}

// A StatusError is an error response of the API.
type StatusError struct {
	Status  int    `json:"-"`
	Message string `json:"error"`
}

func (e *StatusError) Error() string { return e.Message }

func statusErrorf(status int, format string, args ...any) error {
	return &StatusError{status, fmt.Sprintf(format, args...)}
}

var errNotReady = statusErrorf(http.StatusServiceUnavailable, "the cluster is starting or stopping; /readyz tells when it is ready")

func writeError(w http.ResponseWriter, err error) {
	status := http.StatusUnprocessableEntity
	if e, ok := errors.AsType[*StatusError](err); ok {
		status = e.Status
	} else if errors.Is(err, context.DeadlineExceeded) {
		status = http.StatusGatewayTimeout
	} else if errors.Is(err, brokersim.ErrClosed) {
		status = http.StatusServiceUnavailable
	}
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	write(w, status, StatusError{Message: err.Error()})
}

// write sends a response. It ignores errors, which only mean that the client has disconnected or stopped reading.
func write(w http.ResponseWriter, status int, response any) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(ioTimeout))
	if text, ok := response.(prometheusText); ok {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_, _ = io.WriteString(w, string(text))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(response)
}

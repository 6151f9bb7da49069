package live

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/page"
)

// A Server serves the viewer until it is closed.
type Server struct {
	recorder *page.Recorder
	act      func(line string) error
	examples *examples
	token    string
	id       string // distinguishes this server's pages from those of an earlier server on the same port
	addr     string
	mux      *http.ServeMux
	http     http.Server
	ctx      context.Context
	cancel   context.CancelFunc
	serving  sync.WaitGroup
}

// Serve serves the viewer for a recorder on a port of 127.0.0.1; port 0 selects a free one. act runs the
// shell commands that the viewer sends, and all lists the examples that the viewer offers.
func Serve(port int, recorder *page.Recorder, act func(line string) error, all ...Story) (*Server, error) {
	listener, err := net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("serve the page: %w", err)
	}
	s := &Server{recorder: recorder, act: act, token: rand.Text(), id: rand.Text(), addr: listener.Addr().String()}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.examples = &examples{ctx: s.ctx, all: all}
	s.mux = http.NewServeMux()
	s.mux.HandleFunc("GET /{$}", s.page)
	s.mux.HandleFunc("GET /saved.html", s.saved)
	s.mux.HandleFunc("GET /lines", s.lines)
	s.mux.HandleFunc("GET /story/{name}", s.examples.serve)
	s.mux.HandleFunc("POST /do", s.do)
	s.http = http.Server{Handler: s.guard(http.NewCrossOriginProtection().Handler(s.mux)), ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 30 * time.Second}
	s.serving.Go(func() { _ = s.http.Serve(listener) }) // it ends with ErrServerClosed
	return s, nil
}

// URL returns the address for the browser.
func (s *Server) URL() string { return "http://" + s.addr + "/" }

// Handle serves more routes on the viewer's port. The viewer's checks of the host and the origin apply to them.
func (s *Server) Handle(pattern string, h http.Handler) { s.mux.Handle(pattern, h) }

// Close stops the server, its open requests and any running example.
func (s *Server) Close() error {
	s.cancel()
	err := s.http.Close()
	s.serving.Wait()
	s.examples.wait()
	return err
}

// guard rejects requests for another host name, even if that name resolves to this machine (DNS rebinding). It
// also rejects requests that other sites initiate, except for a link to the viewer itself. It accepts any port in the
// Host header, because a forwarded port may have another number.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if host := (&url.URL{Host: r.Host}).Hostname(); host != "127.0.0.1" && host != "localhost" && host != "::1" {
			http.Error(w, "this page is at "+s.URL(), http.StatusForbidden)
			return
		}
		if from := r.Header.Get("Sec-Fetch-Site"); r.URL.Path != "/" && from != "" && from != "same-origin" && from != "none" {
			http.Error(w, "open the viewer at "+s.URL(), http.StatusForbidden)
			return
		}
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("X-Frame-Options", "DENY")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

func (s *Server) page(w http.ResponseWriter, _ *http.Request) {
	send(w, s.recorder, &page.Live{Token: s.token, Server: s.id, Stories: s.examples.list()})
}

func (s *Server) saved(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Disposition", `attachment; filename="brokersim.html"`)
	send(w, s.recorder, nil)
}

func send(w http.ResponseWriter, r *page.Recorder, live *page.Live) {
	text, err := r.Page(live)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(text) // an error means that the client has disconnected
}

// lines sends the lines of the recording as server-sent events, whose ids are the lines' numbers. A browser
// is told to reload if the lines that it needs are no longer kept, or if its page came from another server.
func (s *Server) lines(w http.ResponseWriter, r *http.Request) {
	last := r.Header.Get("Last-Event-ID")
	if last == "" {
		last = r.URL.Query().Get("after")
	}
	n, err := strconv.Atoi(last)
	if err != nil || n < 0 {
		http.Error(w, "the after parameter must be a line number", http.StatusBadRequest)
		return
	}
	ctx, stop := context.WithCancel(r.Context())
	defer stop()
	defer context.AfterFunc(s.ctx, stop)()
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	if out.Flush() != nil {
		return
	}
	if from := r.URL.Query().Get("server"); (from == "" || from == s.id) && n <= s.recorder.Last() {
		for n, text := range s.recorder.After(ctx, n) {
			if _, err := fmt.Fprintf(w, "id: %d\ndata: %s\n\n", n, text); err != nil || out.Flush() != nil {
				return
			}
		}
	}
	if ctx.Err() == nil {
		fmt.Fprint(w, "event: anew\ndata: \n\n")
	}
}

// do runs a shell command such as "kill 2". Its effects appear in the recording.
func (s *Server) do(w http.ResponseWriter, r *http.Request) {
	if s.runCommand(w, r, s.act) {
		w.WriteHeader(http.StatusNoContent)
	}
}

// runCommand checks a request's token and passes its body to act. On any failure it writes an error response
// and returns false.
func (s *Server) runCommand(w http.ResponseWriter, r *http.Request, act func(line string) error) bool {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Brokersim-Token")), []byte(s.token)) != 1 {
		http.Error(w, "missing or wrong token: only the viewer may send commands", http.StatusForbidden)
		return false
	}
	line, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<10))
	if err == nil && strings.ContainsAny(string(line), "\r\n") {
		err = errors.New("send one command at a time")
	}
	if err == nil {
		err = act(string(line))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return false
	}
	return true
}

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
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/page"
)

// A Server serves the page. It ends with Close.
type Server struct {
	recorder *page.Recorder
	act      func(line string) error
	stories  *stories
	token    string
	id       string // tells the pages of this server from those of an earlier one on the same port
	addr     string
	mux      *http.ServeMux
	http     http.Server
	life     context.Context
	end      context.CancelFunc
	serving  sync.WaitGroup
}

// Serve serves what a recorder records on a port of 127.0.0.1; 0 takes a free one. act carries out the
// lines that the page sends.
func Serve(port int, recorder *page.Recorder, act func(line string) error, all ...Story) (*Server, error) {
	listener, err := net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("serve the page: %w", err)
	}
	s := &Server{recorder: recorder, act: act, token: rand.Text(), id: rand.Text(), addr: listener.Addr().String()}
	s.life, s.end = context.WithCancel(context.Background())
	s.stories = &stories{life: s.life, all: all}
	s.mux = http.NewServeMux()
	s.mux.HandleFunc("GET /{$}", s.page)
	s.mux.HandleFunc("GET /saved.html", s.saved)
	s.mux.HandleFunc("GET /lines", s.lines)
	s.mux.HandleFunc("GET /story/{name}", s.stories.serve)
	s.mux.HandleFunc("POST /do", s.do)
	s.http = http.Server{Handler: s.guard(http.NewCrossOriginProtection().Handler(s.mux)), ReadHeaderTimeout: 5 * time.Second}
	s.serving.Go(func() { _ = s.http.Serve(listener) }) // it ends with ErrServerClosed
	return s, nil
}

// URL returns the address for the browser.
func (s *Server) URL() string { return "http://" + s.addr + "/" }

// Close ends the server and all that it has under way.
func (s *Server) Close() error {
	s.end()
	err := s.http.Close()
	s.serving.Wait()
	s.stories.wait()
	return err
}

// guard refuses requests that were meant for another host, whose page is not ours even if its name leads to
// this machine, and whatever other pages ask for, but for a link to the page itself.
func (s *Server) guard(next http.Handler) http.Handler {
	_, port, _ := net.SplitHostPort(s.addr)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, at, err := net.SplitHostPort(r.Host)
		if err != nil || at != port || host != "127.0.0.1" && host != "localhost" {
			http.Error(w, "this page is at "+s.URL(), http.StatusForbidden)
			return
		}
		if from := r.Header.Get("Sec-Fetch-Site"); r.URL.Path != "/" && from != "" && from != "same-origin" && from != "none" {
			http.Error(w, "begin at "+s.URL(), http.StatusForbidden)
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
	send(w, s.recorder, &page.Live{Token: s.token, Server: s.id, Stories: s.stories.list()})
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
	_, _ = w.Write(text) // whoever has left misses nothing
}

// lines sends the lines of the recording as server-sent events, whose ids are the lines' numbers. A browser
// is told to load the page again if it was away too long, or if its page came from another server.
func (s *Server) lines(w http.ResponseWriter, r *http.Request) {
	last := r.Header.Get("Last-Event-ID")
	if last == "" {
		last = r.URL.Query().Get("after")
	}
	n, err := strconv.Atoi(last)
	if err != nil || n < 0 {
		http.Error(w, "after which line?", http.StatusBadRequest)
		return
	}
	ctx, stop := context.WithCancel(r.Context())
	defer stop()
	defer context.AfterFunc(s.life, stop)()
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

// do carries out a line such as "kill 2". What it causes shows in the recording.
func (s *Server) do(w http.ResponseWriter, r *http.Request) {
	if s.carryOut(w, r, s.act) {
		w.WriteHeader(http.StatusNoContent)
	}
}

// carryOut gives act the line of a request that has the token. Unless that succeeds, it answers why not.
func (s *Server) carryOut(w http.ResponseWriter, r *http.Request, act func(line string) error) bool {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Brokersim-Token")), []byte(s.token)) != 1 {
		http.Error(w, "only the page itself may do that", http.StatusForbidden)
		return false
	}
	line, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<10))
	if err == nil && strings.ContainsAny(string(line), "\r\n") {
		err = errors.New("one line at a time")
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

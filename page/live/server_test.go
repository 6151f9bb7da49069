package live

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
)

func serve(t *testing.T, act func(string) error, all ...Story) *Server {
	t.Helper()
	s, err := Serve(0, page.New("test"), act, all...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

// request sends an HTTP request, which change may modify first, and returns the response.
func request(t *testing.T, s *Server, method, path, body string, change func(*http.Request)) (status int, text string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, s.URL()+path, strings.NewReader(body))
	require.NoError(t, err)
	if change != nil {
		change(r)
	}
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(answer)
}

func TestDo_AcceptsOnlyTheViewersRequests(t *testing.T) {
	var acted []string
	s := serve(t, func(line string) error {
		acted = append(acted, line)
		if line == "explode" {
			return errors.New("there is no such command")
		}
		return nil
	})
	_, text := request(t, s, "GET", "", "", nil)
	token := regexp.MustCompile(`"token":"(\w{26})"`).FindStringSubmatch(text)[1]
	own := func(r *http.Request) { r.Header.Set("Brokersim-Token", token) }
	with := func(name, value string) func(*http.Request) {
		return func(r *http.Request) { own(r); r.Header.Set(name, value) }
	}
	for what, c := range map[string]struct {
		method string
		change func(*http.Request)
		status int
	}{
		"no token":               {"POST", nil, http.StatusForbidden},
		"another token":          {"POST", with("Brokersim-Token", "x"), http.StatusForbidden},
		"another origin":         {"POST", with("Origin", "http://127.0.0.1:1"), http.StatusForbidden},
		"another site":           {"POST", with("Sec-Fetch-Site", "cross-site"), http.StatusForbidden},
		"another port of ours":   {"POST", with("Sec-Fetch-Site", "same-site"), http.StatusForbidden},
		"a name that leads here": {"POST", func(r *http.Request) { own(r); r.Host = "evil.example" + s.addr[strings.LastIndex(s.addr, ":"):] }, http.StatusForbidden},
		"a name without a port":  {"POST", func(r *http.Request) { own(r); r.Host = "localhost.example" }, http.StatusForbidden},
		"a link":                 {"GET", own, http.StatusMethodNotAllowed},
	} {
		status, _ := request(t, s, c.method, "do", "kill 2", c.change)
		require.Equal(t, c.status, status, what)
		require.Empty(t, acted, what)
	}
	status, _ := request(t, s, "POST", "do", "kill 2", own)
	require.Equal(t, http.StatusNoContent, status)
	status, text = request(t, s, "POST", "do", "explode", own)
	require.Equal(t, http.StatusConflict, status)
	require.Equal(t, "there is no such command\n", text)
	for _, wrong := range []string{"kill 1\nkill 2", strings.Repeat("x", 2000)} {
		status, _ = request(t, s, "POST", "do", wrong, own)
		require.Equal(t, http.StatusConflict, status)
	}
	require.Equal(t, []string{"kill 2", "explode"}, acted)
}

// With "kubectl port-forward POD 9000:8081" or "ssh -L", the browser names a port that is not the server's.
func TestViewer_WorksBehindAForwardedPort(t *testing.T) {
	s := serve(t, func(string) error { return nil })
	for _, host := range []string{"localhost:9000", "127.0.0.1:9000", "[::1]:9000", "localhost"} {
		from := func(origin string) func(*http.Request) {
			return func(r *http.Request) {
				r.Host = host
				r.Header.Set("Origin", origin)
				r.Header.Set("Brokersim-Token", s.token)
			}
		}
		status, _ := request(t, s, "GET", "", "", from(""))
		require.Equal(t, http.StatusOK, status, host)
		status, _ = request(t, s, "POST", "do", "kill 2", from("http://"+host))
		require.Equal(t, http.StatusNoContent, status, host)
		status, _ = request(t, s, "POST", "do", "kill 2", from("http://localhost:9001"))
		require.Equal(t, http.StatusForbidden, status, "a page on another local port is another site")
	}
}

func TestTheServerListensOnLoopbackAlone(t *testing.T) {
	s := serve(t, nil)
	host, _, err := net.SplitHostPort(s.addr)
	require.NoError(t, err)
	require.True(t, net.ParseIP(host).IsLoopback())
	_, err = Serve(int(port(t, s)), page.New(""), nil)
	require.ErrorContains(t, err, "serve the page: ")
}

func port(t *testing.T, s *Server) uint16 {
	t.Helper()
	addr, err := net.ResolveTCPAddr("tcp", s.addr)
	require.NoError(t, err)
	return uint16(addr.Port)
}

// A browser that has stopped reading or has disconnected blocks neither the cluster nor Server.Close.
func TestLinesAreSentAsTheyCome(t *testing.T) {
	recorder := page.New("test")
	c, err := brokersim.New(t.Context(), recorder.Option())
	require.NoError(t, err)
	defer c.Close()
	s, err := Serve(0, recorder, nil)
	require.NoError(t, err)
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	r, err := http.NewRequestWithContext(ctx, "GET", s.URL()+"lines?after=2", nil)
	require.NoError(t, err)
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.NoError(t, c.Broker(1).Kill())
	read, at := make([]byte, 1<<16), 0
	for !strings.Contains(string(read[:at]), "broker 1 is killed") {
		n, err := resp.Body.Read(read[at:])
		require.NoError(t, err)
		at += n
	}
	require.True(t, strings.HasPrefix(string(read[:at]), "id: 3\ndata: {\"n\":3,"))
	require.NoError(t, s.Close())

	for _, wrong := range []string{"", "x", "-1"} {
		s := serve(t, nil)
		status, _ := request(t, s, "GET", "lines?after="+wrong, "", nil)
		require.Equal(t, http.StatusBadRequest, status)
	}
}

// A browser reconnects automatically when a new process serves the same port.
func TestATabOfAnEarlierServerIsToldToReload(t *testing.T) {
	recorder := page.New("test")
	c, err := brokersim.New(t.Context(), recorder.Option(), brokersim.Brokers(1), brokersim.Coordinators(1))
	require.NoError(t, err)
	require.NoError(t, c.Close())
	s, err := Serve(0, recorder, nil)
	require.NoError(t, err)
	defer s.Close()
	idOf := func(s *Server) string {
		_, text := request(t, s, "GET", "", "", nil)
		return regexp.MustCompile(`"server":"(\w+)"`).FindStringSubmatch(text)[1]
	}
	for query, want := range map[string]string{
		"after=1&server=" + idOf(s):             "id: 2\n",
		"after=1&server=" + idOf(serve(t, nil)): "event: anew\n",
		fmt.Sprint("after=", recorder.Last()+1): "event: anew\n",
	} {
		resp, err := (&http.Client{Timeout: 30 * time.Second}).Get(s.URL() + "lines?" + query)
		require.NoError(t, err)
		first, err := bufio.NewReader(resp.Body).ReadString('\n')
		require.NoError(t, errors.Join(err, resp.Body.Close()))
		require.Equal(t, want, first, query)
	}
}

func TestExample_RunsOnlyOnce(t *testing.T) {
	runs := 0
	s := serve(t, nil, Story{page.Story{Name: "short", Shows: "a short story"}, func(ctx context.Context, recorded brokersim.Option) error {
		runs++
		c, err := brokersim.New(ctx, recorded)
		if err != nil {
			return err
		}
		return c.Close()
	}}, Story{page.Story{Name: "broken"}, func(context.Context, brokersim.Option) error { return errors.New("no leader") }})
	for range 2 {
		status, text := request(t, s, "GET", "story/short", "", nil)
		require.Equal(t, http.StatusOK, status)
		require.Contains(t, text, "coordinator 1 is started")
	}
	require.Equal(t, 1, runs)
	status, text := request(t, s, "GET", "story/broken", "", nil)
	require.Equal(t, http.StatusInternalServerError, status)
	require.Equal(t, "broken failed: no leader\n", text)
	status, _ = request(t, s, "GET", "story/none", "", nil)
	require.Equal(t, http.StatusNotFound, status)
}

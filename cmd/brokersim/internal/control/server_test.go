package control

import (
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

const token = "0123456789abcdef"

func TestCheckAccess(t *testing.T) {
	const bearer = "Authorization: Bearer " + token
	for _, c := range []struct {
		token, path, headers string
		status               int
	}{
		{"", "/v1/state", "", 0},
		{"", "/v1/state", "Host: LOCALHOST:8080|Sec-Fetch-Site: none", 0},
		{"", "/v1/state", "Host: [::1]:8080|Origin: http://[::1]:8080|Sec-Fetch-Site: same-origin", 0},
		{"", "/v1/state", "Host: example.invalid:8080", 403},
		{"", "/metrics", "Host: localhost.example.invalid:8080", 403},
		{"", "/v1/state", "Host: localhost:1", 403},
		{"", "/v1/state", "Host: localhost", 403},
		{"", "/v1/state", "Origin: http://127.0.0.1:1", 403},
		{"", "/v1/state", "Origin: null", 403},
		{"", "/v1/state", "Sec-Fetch-Site: cross-site", 403},
		{"", "/v1/state", "Sec-Fetch-Site: same-site", 403},
		{token, "/v1/state", "Host: kafka.invalid:80|" + bearer, 0},
		{token, "/v1/state", "Origin: http://example.invalid|" + bearer, 403},
		{token, "/v1/state", "", 401},
		{token, "/v1/state", bearer + "0", 401},
		{token, "/v1/state", "Authorization: Bearer ", 401},
		{token, "/v1/state", "Authorization: Basic " + token, 401},
		{token, "/v1/openapi.json", "", 401},
		{token, "/door", "", 401},
		{token, "/healthz/../v1/state", "", 401},
		{token, "/healthz", "Host: 192.0.2.1:8080", 0},
		{token, "/readyz", "Host: 192.0.2.1:8080", 0},
		{token, "/metrics", "Host: 192.0.2.1:8080", 0},
	} {
		r := newRequest(t.Context(), "GET", c.path, "")
		for header := range strings.SplitSeq(c.headers, "|") {
			if name, value, _ := strings.Cut(header, ": "); name == "Host" {
				r.Host = value
			} else {
				r.Header.Set(name, value)
			}
		}
		status := 0
		if err := checkAccess(r, c.token); err != nil {
			status = err.(*StatusError).Status
		}
		require.Equal(t, c.status, status, c)
	}
}

func TestCheckAddress_NeedsATokenBeyondLoopback(t *testing.T) {
	for text, loopback := range map[string]bool{"127.0.0.1": true, "::1": true, "0.0.0.0": false, "::": false, "192.0.2.1": false} {
		require.Equal(t, loopback, CheckAddress(netip.MustParseAddr(text), "") == nil, text)
		require.NoError(t, CheckAddress(netip.MustParseAddr(text), token))
	}
}

func TestLoadToken(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	t.Setenv(TokenVariable, "from-the-environment\n")
	for text, valid := range map[string]bool{
		token: true, "\ufeff " + token + " \r\n\r\n": true, "\xff\xfe" + strings.Join(strings.Split(token, ""), "\x00") + "\x00": true,
		"": false, token[1:]: false, token + "\n" + token: false, strings.Repeat(token, 1000): false,
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		got, err := LoadToken(file)
		if valid {
			require.NoError(t, err)
			require.Equal(t, token, got)
		} else {
			require.ErrorContains(t, err, file)
			require.NotContains(t, err.Error(), token[1:])
		}
	}
	got, err := LoadToken("")
	require.NoError(t, err)
	require.Equal(t, "from-the-environment", got)
	t.Setenv(TokenVariable, "")
	_, err = LoadToken("")
	require.ErrorContains(t, err, TokenVariable, "an empty token must not switch the check off")
}

func TestServer_BoundsItsWorkAndEndsItOnClose(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := NewServer("")
		s.SetBackend(newBackend(t))
		post := func(body string) (int, string) {
			w := respond(s, newRequest(t.Context(), "POST", "/v1/commands", body))
			return w.Code, w.Body.String()
		}
		for _, body := range []string{"", "kill 2", "{}", `{"line": "kill 2"}`, `{"command": "a\nb"}`, `{"command": "a"} x`, `{"command": "` + strings.Repeat("x", maxBodyBytes) + `"}`} {
			status, text := post(body)
			require.Equal(t, http.StatusBadRequest, status)
			require.Contains(t, text, "kill 2")
		}
		_, text := post(`{"command": "talkative"}`)
		require.Contains(t, text, "more than 16 MiB")
		require.JSONEq(t, `{"ok": false, "violations": ["two leaders"]}`, respond(s, newRequest(t.Context(), "GET", "/v1/invariants", "")).Body.String())
		require.Equal(t, http.StatusMethodNotAllowed, respond(s, newRequest(t.Context(), "GET", "/v1/wait", "")).Code)
		require.Equal(t, http.StatusNotFound, respond(s, newRequest(t.Context(), "GET", "/v1/nothing", "")).Code)

		var blocked sync.WaitGroup
		for range maxRequests {
			blocked.Go(func() { post(`{"command": "blocked"}`) })
		}
		synctest.Wait()
		status, _ := post(`{"command": "fine"}`)
		require.Equal(t, http.StatusServiceUnavailable, status)
		require.Equal(t, http.StatusOK, respond(s, newRequest(t.Context(), "GET", "/readyz", "")).Code)
		s.Close()
		blocked.Wait()
	})
}

func TestMetrics_EscapeTheNamesThatClientsChoose(t *testing.T) {
	text := string(metricsOf(State{Groups: []Group{{ID: "a\"\\\n\xff", Offsets: []Offset{{"orders", 0, 3, 4}, {"orders", 1, 3, -1}}}}}))
	require.Contains(t, text, "# TYPE brokersim_events_total counter\nbrokersim_events_total 0\n")
	require.True(t, strings.HasSuffix(text, "gauge\n"+`brokersim_group_lag{group="a\"\\\n`+"\ufffdff"+`",topic="orders",partition="0"} 4`+"\n"), text)
}

// A body is decoded, or rejected with a short message.
func FuzzCommandBody(f *testing.F) {
	for _, body := range []string{`{"command": "kill 2"}`, `{"command": "a\rb"}`, "null", "\ufeff{}"} {
		f.Add(body)
	}
	f.Fuzz(func(t *testing.T, body string) {
		var r CommandRequest
		if err := (call{req: newRequest(t.Context(), "POST", "/", body)}).decode(&r, "{}"); err != nil {
			require.Less(t, len(err.Error()), 1000)
		}
	})
}

func TestMetrics_DifferentGroupsHaveDifferentSeries(t *testing.T) {
	seen := map[string]bool{}
	for _, id := range []string{"a\xff", "a\xfe", "a\xff\xfe", "a\ufffd", "a\ufffdff", `a\xff`, "aä"} {
		text := label("group", id)
		require.True(t, utf8.ValidString(text), text)
		require.False(t, seen[text], text)
		seen[text] = true
	}
	require.True(t, seen[`group="aä"`])
}

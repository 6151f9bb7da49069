package auth

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// An expiringBody is the body of a request on a server with a ReadTimeout.
type expiringBody struct {
	io.Reader
	deadline time.Time
}

func (b expiringBody) Read(p []byte) (int, error) {
	if time.Now().After(b.deadline) {
		return 0, os.ErrDeadlineExceeded
	}
	return b.Reader.Read(p)
}

func TestTokenEndpoint_ReadsTheFormBeforeItsDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, start := TokenEndpoint{Faults: new(EndpointFaults)}, time.Now()
		e.Faults.Delay(time.Minute)
		req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/token", expiringBody{strings.NewReader("grant_type=other"), start.Add(30 * time.Second)})
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp := httptest.NewRecorder()
		e.ServeHTTP(resp, req)
		require.Contains(t, resp.Body.String(), "unsupported_grant_type")
		require.Equal(t, time.Minute, time.Since(start))
	})
}

package auth

import (
	"encoding/json"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// maxTokenRequest limits the body of a request for a token, in bytes.
const maxTokenRequest = 64 << 10

// A TokenEndpoint serves OAuth's client credentials grant (RFC 6749, section 4.4). The client id and the client secret
// are the name and the password of a user.
type TokenEndpoint struct {
	Tokens   Tokens
	Lifetime time.Duration
	Faults   *EndpointFaults
	Users    func() Credentials
	Failed   func(r *http.Request, user string, cause error) // called for wrong credentials
}

// EndpointFaults holds the faults of a token endpoint. Each heal function must be called at most once.
type EndpointFaults struct{ down, delay atomic.Int64 }

// Fail makes the endpoint respond with 503 Service Unavailable.
func (f *EndpointFaults) Fail() (heal func()) {
	f.down.Add(1)
	return func() { f.down.Add(-1) }
}

// Delay makes the endpoint respond later by d.
func (f *EndpointFaults) Delay(d time.Duration) (heal func()) {
	f.delay.Add(int64(d))
	return func() { f.delay.Add(-int64(d)) }
}

// ServeHTTP implements [http.Handler].
func (e TokenEndpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxTokenRequest)
	formErr := r.ParseForm() // comes before the delay, which may outlast the server's time limit for reading
	if clock.Sleep(r.Context(), time.Duration(e.Faults.delay.Load())) != nil {
		return
	}
	switch {
	case e.Faults.down.Load() > 0:
		writeError(w, http.StatusServiceUnavailable, "temporarily_unavailable", "a fault is in force")
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		writeError(w, http.StatusMethodNotAllowed, "invalid_request", "send a POST request")
	case formErr != nil:
		writeError(w, http.StatusBadRequest, "invalid_request", "the form is malformed or too large")
	case r.PostForm.Get("grant_type") != "client_credentials":
		writeError(w, http.StatusBadRequest, "unsupported_grant_type", "send grant_type=client_credentials")
	default:
		user, err := e.authenticate(r)
		if err != nil {
			e.Failed(r, user, err)
			w.Header().Set("WWW-Authenticate", `Basic realm="brokersim"`)
			writeError(w, http.StatusUnauthorized, "invalid_client", "the client id or the client secret is wrong")
			return
		}
		writeJSON(w, http.StatusOK, map[string]any{
			"access_token": e.Tokens.Issue(user, time.Now(), e.Lifetime), "token_type": "Bearer", "expires_in": int64(e.Lifetime.Seconds()),
		})
	}
}

// authenticate checks the credentials in the Authorization header or the form. The RFC wants those in the header
// URL-encoded, but Kafka's clients do not encode them by default, so both are tried.
func (e TokenEndpoint) authenticate(r *http.Request) (user string, err error) {
	user, secret, inHeader := r.BasicAuth()
	if !inHeader {
		user, secret = r.PostForm.Get("client_id"), r.PostForm.Get("client_secret")
	}
	if err = checkPassword(e.Users(), user, secret); err == nil || !inHeader {
		return user, err
	}
	decodedUser, userErr := url.QueryUnescape(user)
	decodedSecret, secretErr := url.QueryUnescape(secret)
	if userErr != nil || secretErr != nil {
		return user, err
	}
	return decodedUser, checkPassword(e.Users(), decodedUser, decodedSecret)
}

// writeError responds with an error in OAuth's format.
func writeError(w http.ResponseWriter, status int, code, description string) {
	writeJSON(w, status, map[string]any{"error": code, "error_description": description})
}

func writeJSON(w http.ResponseWriter, status int, body map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // it fails only if the client has gone
}

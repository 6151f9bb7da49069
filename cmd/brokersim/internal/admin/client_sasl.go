package admin

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/jaas"
	"github.com/brokersim/brokersim/internal/security/auth"
)

const jaasKey = "sasl.jaas.config"

// jaasOptions holds the options of sasl.jaas.config that have not been used yet.
type jaasOptions map[string]string

func (o jaasOptions) take(name string) string {
	defer delete(o, name)
	return o[name]
}

func (f *clientFile) jaasOptions() jaasOptions {
	entries, err := jaas.Parse(f.get(jaasKey))
	switch {
	case err != nil:
		options := lenientJAASOptions(f.get(jaasKey))
		if options["password"] == "" && options["clientSecret"] == "" || strings.Count(f.get(jaasKey), `"`)%2 == 1 {
			f.fail(jaasKey, "%w", err)
		}
		f.remarks[jaasKey] = fmt.Sprintf("is used, but Java would reject it: %v", err)
		return options
	case len(entries) > 1:
		f.fail(jaasKey, "it has %d login modules; a client has one", len(entries))
	case len(entries) == 1:
		return entries[0].Options
	}
	return nil
}

var (
	jaasOption = regexp.MustCompile(`(\w+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;]+))`)
	jaasEscape = regexp.MustCompile(`\\(.)`)
)

// lenientJAASOptions finds the options in a text that is not valid JAAS, for example because a comment follows it.
func lenientJAASOptions(text string) jaasOptions {
	options := jaasOptions{}
	for _, m := range jaasOption.FindAllStringSubmatch(text, -1) {
		options[m[1]] = jaasEscape.ReplaceAllString(m[2]+m[3]+m[4], "$1")
	}
	return options
}

// logInAs sets the SASL mechanism with the file's credentials.
func (s *clientSettings) logInAs(f *clientFile) {
	options, key := f.jaasOptions(), cmp.Or(f.find("sasl.mechanism", "sasl.mechanisms"), "sasl.mechanism")
	switch name := strings.ToUpper(f.get(key)); name {
	case auth.Plain:
		user, password := f.credentials(options)
		s.mechanisms = append(s.mechanisms, plain.Auth{User: user, Pass: password}.AsMechanism())
	case auth.SCRAMSHA256:
		user, password := f.credentials(options)
		s.mechanisms = append(s.mechanisms, scram.Auth{User: user, Pass: password}.AsSha256Mechanism())
	case auth.SCRAMSHA512:
		user, password := f.credentials(options)
		s.mechanisms = append(s.mechanisms, scram.Auth{User: user, Pass: password}.AsSha512Mechanism())
	case auth.OAuthBearer:
		s.logInWithToken(f, options)
	default:
		f.fail(key, "%.40q is none of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER", name)
	}
	if len(options) > 0 {
		f.remarks[jaasKey] = fmt.Sprintf("has options that are ignored: %.200s", strings.Join(slices.Sorted(maps.Keys(options)), ", "))
	}
}

func (f *clientFile) credentials(options jaasOptions) (user, password string) {
	if user, password = options.take("username"), options.take("password"); user == "" && password == "" {
		user, password = f.get("sasl.username"), f.get("sasl.password")
	}
	if user == "" || password == "" {
		f.fail(cmp.Or(f.find(jaasKey, "sasl.username", "sasl.password"), jaasKey),
			`the login needs username="..." and password="..." in sasl.jaas.config, or librdkafka's sasl.username and sasl.password`)
	}
	return user, password
}

func (s *clientSettings) logInWithToken(f *clientFile, options jaasOptions) {
	const prefix = "sasl.oauthbearer."
	endpoint := f.get(prefix + "token.endpoint.url")
	if endpoint == "" {
		user := options.take("unsecuredLoginStringClaim_sub")
		if f.get("enable.sasl.oauthbearer.unsecure.jwt") == "true" {
			user, _ = strings.CutPrefix(f.get(prefix+"config"), "principal=")
		}
		if user == "" || f.find(prefix+"config") != "" && strings.Contains(user, "=") {
			f.fail(prefix+"token.endpoint.url", `OAUTHBEARER needs it, or only a user for an unsecured token; "brokersim up --token-endpoint" serves tokens`)
		}
		s.mechanisms = append(s.mechanisms, oauth.Oauth(func(context.Context) (oauth.Auth, error) { return unsecuredToken(user) }))
		return
	}
	s.tokens = &tokenSource{
		endpoint: endpoint,
		id:       cmp.Or(f.get(prefix+"client.credentials.client.id", prefix+"client.id"), options.take("clientId")),
		secret:   cmp.Or(f.get(prefix+"client.credentials.client.secret", prefix+"client.secret"), options.take("clientSecret")),
		scope:    cmp.Or(f.get(prefix+"scope"), options.take("scope")),
	}
	if s.tokens.id == "" {
		f.fail(prefix+"token.endpoint.url", "the endpoint needs clientId and clientSecret in sasl.jaas.config, or librdkafka's %sclient.id and client.secret", prefix)
	}
	// These two lines select the client credentials grant, which is what a tokenSource does.
	if key := "sasl.login.callback.handler.class"; strings.HasSuffix(f.lines[key].Value, ".OAuthBearerLoginCallbackHandler") {
		f.read[key] = true
	}
	if key := prefix + "method"; strings.EqualFold(f.lines[key].Value, "oidc") {
		f.read[key] = true
	}
	s.mechanisms = append(s.mechanisms, oauth.Oauth(s.tokens.next))
}

// unsecuredToken returns a token without a signature, as Kafka's clients make one by default.
func unsecuredToken(user string) (oauth.Auth, error) {
	now, encode := time.Now(), base64.RawURLEncoding.EncodeToString
	claims, err := json.Marshal(map[string]any{"sub": user, "iat": now.Unix(), "exp": now.Add(time.Hour).Unix()})
	return oauth.Auth{Token: encode([]byte(`{"alg":"none"}`)) + "." + encode(claims) + "."}, err
}

// A tokenSource gets tokens with OAuth's client credentials grant.
type tokenSource struct {
	endpoint, id, secret, scope string

	failure atomic.Pointer[error] // why the last request has no token yet; the Kafka client would only report a timeout
}

func (t *tokenSource) next(ctx context.Context) (oauth.Auth, error) {
	t.failure.Store(new(errors.New("it has not responded; --timeout waits longer")))
	token, err := t.fetch(ctx)
	if ctx.Err() == nil {
		t.failure.Store(&err)
	}
	return oauth.Auth{Token: token}, err
}

// err returns why the last request has no token, or nil. t may be nil.
func (t *tokenSource) err() error {
	if t == nil || t.failure.Load() == nil {
		return nil
	}
	return *t.failure.Load()
}

const maxTokenResponseBytes = 4 << 20

func (t *tokenSource) fetch(ctx context.Context) (string, error) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if t.scope != "" {
		form.Set("scope", t.scope)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.endpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Close = true
	req.SetBasicAuth(t.id, t.secret)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var body struct {
		Token string `json:"access_token"`
	}
	if resp.StatusCode == http.StatusUnauthorized {
		return "", fmt.Errorf("it responded with %.60q; check the client id and the secret", resp.Status)
	}
	if json.NewDecoder(io.LimitReader(resp.Body, maxTokenResponseBytes)).Decode(&body) != nil || body.Token == "" {
		return "", fmt.Errorf("it responded with %.60q", resp.Status)
	}
	return body.Token, nil
}

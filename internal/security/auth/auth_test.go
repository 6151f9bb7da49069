package auth

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// The example of RFC 7677, section 3.
const (
	serverNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	clientFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"
	clientFinal = "c=biws,r=rOprNGfwEbeRWgbNEkqO" + serverNonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
	serverFinal = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="
)

var (
	now    = time.Unix(1_000_000_000, 0)
	config = &Config{Tokens: Tokens{Key: []byte("key")}, MaxSession: time.Minute}
)

// users returns the RFC's user, whose password is "pencil".
func users(t testing.TB) Credentials {
	salt, err := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	require.NoError(t, err)
	var deltas []metadata.Delta
	for kind, iterations := range map[int8]int32{SHA256Credential: 4096, PlainCredential: 1} {
		salted, err := SaltPassword(kind, "pencil", salt, iterations)
		require.NoError(t, err)
		deltas = append(deltas, metadata.CredentialChanged{Key: metadata.CredentialKey{User: "user", Mechanism: kind}, Credential: NewCredential(kind, salted, salt, iterations)})
	}
	return metadata.NewImage("").Apply(1, deltas)
}

// logIn sends messages until the login ends, and returns the last response and the first failure.
func logIn(s *Session, users Credentials, at time.Time, mechanism string, messages ...string) (response string, failure error) {
	step := s.Request(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism}, users, at)
	for _, m := range messages {
		if step.Close || step.Failure != nil || s.login == nil {
			break
		}
		step = s.Request(&kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte(m)}, users, at)
		response = string(step.Response.(*kmsg.SASLAuthenticateResponse).SASLAuthBytes)
	}
	return response, step.Failure
}

func newSession() *Session {
	return NewSession(config, Mechanisms(), func() string { return serverNonce })
}

func TestSCRAM_FollowsTheRFC(t *testing.T) {
	known, s := users(t), newSession()
	response, err := logIn(s, known, now, SCRAMSHA256, clientFirst, clientFinal)
	require.NoError(t, err)
	require.Equal(t, []string{serverFinal, "user"}, []string{response, s.User()})

	for want, messages := range map[string][]string{
		"librdkafka":       {clientFirst, strings.Replace(clientFinal, "r=", "r=rOprNGfwEbeRWgbNEkqO", 1)},
		"is wrong":         {clientFirst, strings.Replace(clientFinal, "p=d", "p=e", 1)},
		"channel binding":  {"p=tls-unique,,n=user,r=x"},
		"authorization id": {"n,a=admin,n=user,r=x"},
		"delegation":       {clientFirst + ",tokenauth=true"},
		"no password":      {"n,,n=bob,r=x"},
		"not ASCII":        {"n,,n=Zoë,r=x"},
		"malformed or":     {"n,,n=a=b,r=x"},
	} {
		s := newSession()
		_, err := logIn(s, known, now, SCRAMSHA256, messages...)
		require.ErrorContains(t, err, want)
		require.Empty(t, s.User())
	}
}

func TestSession_RequestsOutOfTurn(t *testing.T) {
	known, s := users(t), newSession()
	require.Zero(t, s.Request(&kmsg.ApiVersionsRequest{}, known, now))
	require.True(t, s.Request(&kmsg.ApiVersionsRequest{}, known, now).Close, "only one is allowed before the login")

	s = newSession()
	_, err := logIn(s, known, now, Plain)
	require.NoError(t, err)
	step := s.Request(&kmsg.MetadataRequest{}, known, now)
	require.True(t, step.Close && step.Reject == kerr.IllegalSaslState)

	s = newSession()
	for range 2 {
		_, err = logIn(s, known, now, Plain, "\x00user\x00pencil")
		require.NoError(t, err)
	}
	require.Equal(t, Step{Reject: kerr.IllegalSaslState}, s.Request(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: Plain}, known, now), "too soon")
	require.Zero(t, s.Request(&kmsg.MetadataRequest{}, known, now.Add(time.Minute)))
	require.True(t, s.Request(&kmsg.MetadataRequest{}, known, now.Add(time.Minute+1)).Close)
}

// No message causes a panic, and none logs in without the user's password or the cluster's signature.
func FuzzSession(f *testing.F) {
	known, token := users(f), config.Tokens.Issue("user", now, time.Hour)
	f.Add(Plain, "\x00user\x00pencil", "")
	f.Add(SCRAMSHA256, clientFirst, clientFinal)
	f.Add(SCRAMSHA512, clientFirst, clientFinal)
	f.Add(OAuthBearer, "n,a=user,\x01auth=Bearer "+token+"\x01key=value\x01\x01", "\x01")
	f.Add(OAuthBearer, "n,,\x01auth=Bearer "+token[:strings.LastIndex(token, ".")+1]+"\x01\x01", "\x01")
	f.Fuzz(func(t *testing.T, mechanism, first, second string) {
		s := newSession()
		_, _ = logIn(s, known, now, mechanism, first, second)
		if s.User() != "" {
			require.Equal(t, "user", s.User())
			require.True(t, strings.HasSuffix(first, "\x00pencil") || strings.Contains(first, token) || first == clientFirst)
		}
	})
}

func TestSubjectRules(t *testing.T) {
	attribute := func(value string, oid ...int) pkix.RelativeDistinguishedNameSET {
		return pkix.RelativeDistinguishedNameSET{{Type: oid, Value: value}}
	}
	raw, err := asn1.Marshal(pkix.RDNSequence{attribute("com", 0, 9, 2342, 19200300, 100, 1, 25), attribute("Ann", 2, 5, 4, 3), attribute("a,b", 2, 5, 4, 10)})
	require.NoError(t, err)
	for text, want := range map[string]string{
		"DEFAULT":                 `O=a\,b,CN=Ann,DC=com`,
		"RULE:CN=Ann/x/, DEFAULT": `O=a\,b,CN=Ann,DC=com`,
		`RULE:.*CN=(.*),DC=(.*)/$1at\/$2/U, DEFAULT`: "ANNAT/COM",
	} {
		rules, err := ParseSubjectRules(text)
		require.NoError(t, err)
		user, err := rules.User(&x509.Certificate{RawSubject: raw})
		require.NoError(t, err)
		require.Equal(t, want, user)
	}
}

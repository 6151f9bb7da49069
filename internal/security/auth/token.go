package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Tokens issues and verifies JSON web tokens (RFC 7519), signed with HMAC-SHA-256.
type Tokens struct {
	Key       []byte
	Unsecured bool // tokens with "alg":"none" are accepted too, as by Kafka's default validator
}

type claims struct {
	Subject  string  `json:"sub"`
	IssuedAt float64 `json:"iat"`
	Expires  float64 `json:"exp"`
}

// maxClaimTime is the latest time in a token, in seconds since 1970. A later one counts as this one, in the year 2200,
// so that durations cannot overflow.
const maxClaimTime = 7_258_118_400

func claimTime(seconds float64) time.Time {
	return time.UnixMilli(int64(min(max(seconds, 0), maxClaimTime) * 1000))
}

// Issue returns a token for user that is valid from now on for lifetime, rounded up to a whole second.
func (t Tokens) Issue(user string, now time.Time, lifetime time.Duration) string {
	expires := now.Add(lifetime)
	if lifetime > 0 {
		expires = expires.Add(time.Second - 1)
	}
	body, _ := json.Marshal(claims{user, float64(now.Unix()), float64(expires.Unix())}) // these types always encode
	signed := encodePart([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + encodePart(body)
	return signed + "." + t.signature(signed)
}

func (t Tokens) signature(signed string) string { return encodePart(mac(sha256.New, t.Key, signed)) }

// verify checks a token. It returns the user whenever the token names one, so that an event can name it too.
func (t Tokens) verify(token string, now time.Time) (user string, expires time.Time, err error) {
	var header struct {
		Algorithm string `json:"alg"`
	}
	var c claims
	parts := strings.SplitN(token, ".", 4)
	if len(parts) != 3 || !decodePart(parts[0], &header) || !decodePart(parts[1], &c) {
		return "", time.Time{}, errors.New("the token is not a JSON web token")
	}
	unsecured := header.Algorithm == "none" && parts[2] == ""
	switch expires = claimTime(c.Expires); {
	case unsecured && !t.Unsecured:
		err = errors.New("the token is unsecured; get one from the cluster, or use the option UnsecuredTokens (--unsecured-tokens)")
	case !unsecured && !hmac.Equal([]byte(parts[2]), []byte(t.signature(parts[0]+"."+parts[1]))):
		err = errors.New("the token was not issued by this cluster since it started")
	case c.Subject == "" || c.Expires == 0:
		err = errors.New("the token lacks the claim sub or exp")
	case claimTime(c.IssuedAt).After(now):
		err = errors.New("the token was issued in the future")
	case !expires.After(now):
		err = fmt.Errorf("the token expired at %s", expires.UTC().Format(time.RFC3339))
	}
	return c.Subject, expires, err
}

func encodePart(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func decodePart(part string, into any) bool {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(part, "="))
	return err == nil && json.Unmarshal(b, into) == nil
}

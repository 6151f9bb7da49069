package auth

import (
	"errors"
	"strings"
	"time"
)

// oauthBearer is the mechanism OAUTHBEARER (RFC 7628). It ignores extensions.
type oauthBearer struct {
	tokens   Tokens
	rejected bool // the client was sent invalidToken, so its next message ends the login
}

// invalidToken is the challenge that tells a client that its token was rejected.
const invalidToken = `{"status":"invalid_token"}`

func (o *oauthBearer) step(message string, _ Credentials, now time.Time) outcome {
	if o.rejected {
		return outcome{err: errReported}
	}
	identity, rest, err := cutHeader(message)
	if err != nil {
		return outcome{err: err}
	}
	token, ok := bearerToken(rest)
	if !ok {
		return outcome{err: errors.New("the message has no bearer token")}
	}
	user, expires, err := o.tokens.verify(token, now)
	if err != nil {
		o.rejected = true
		return outcome{user: user, response: invalidToken, err: err}
	}
	if identity != "" && identity != user {
		return outcome{user: user, err: errOtherIdentity}
	}
	return outcome{user: user, done: true, expires: expires}
}

// bearerToken finds the token among the key=value pairs of the client's message.
func bearerToken(pairs string) (token string, ok bool) {
	for pair := range strings.SplitSeq(pairs, "\x01") {
		if value, isAuth := strings.CutPrefix(pair, "auth="); isAuth {
			scheme, token, _ := strings.Cut(value, " ")
			return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
		}
	}
	return "", false
}

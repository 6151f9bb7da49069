package auth

import (
	"errors"
	"strings"
	"time"
)

// plain is the mechanism PLAIN (RFC 4616).
type plain struct{}

var errOtherIdentity = errors.New("the authorization id differs from the user name")

func (plain) step(message string, users Credentials, _ time.Time) outcome {
	parts := strings.SplitN(message, "\x00", 4)
	if len(parts) != 3 || parts[1] == "" || parts[2] == "" {
		return outcome{err: errors.New("the message does not consist of an authorization id, a user name and a password")}
	}
	identity, user, password := parts[0], parts[1], parts[2]
	if identity != "" && identity != user {
		return outcome{user: user, err: errOtherIdentity}
	}
	return outcome{user: user, done: true, err: checkPassword(users, user, password)}
}

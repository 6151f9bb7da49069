package auth

import (
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// scram is the server's side of SCRAM (RFC 5802), without channel binding, as in Kafka.
type scram struct {
	kind        int8
	serverNonce string

	// The first step sets these.
	user, header, nonce string
	transcript          string // the beginning of AuthMessage
	credential          metadata.Credential
}

var (
	errMalformedSCRAM = errors.New("the SCRAM message is malformed")
	unescapeName      = strings.NewReplacer("=2C", ",", "=3D", "=")
)

// firstMessage matches the first messages that Kafka accepts. RFC 5802 allows more, in particular UTF-8.
var firstMessage = func() *regexp.Regexp {
	const (
		name  = `(?:[\x01-\x2b\x2d-\x3c\x3e-\x7f]|=2C|=3D)+`
		nonce = `[\x21-\x2b\x2d-\x7e]+`
		value = `[\x01-\x2b\x2d-\x7f]+`
	)
	return regexp.MustCompile(`^n,(?:a=` + name + `)?,n=` + name + `,r=` + nonce + `(?:,[A-Za-z]+=` + value + `)*$`)
}()

func (s *scram) step(message string, users Credentials, _ time.Time) outcome {
	if s.transcript == "" {
		challenge, err := s.first(message, users)
		return outcome{user: s.user, response: challenge, err: err}
	}
	verifier, err := s.final(message)
	return outcome{user: s.user, response: verifier, done: true, err: err}
}

// first reads "n,[a=identity],n=user,r=nonce[,extensions]" and returns the challenge.
func (s *scram) first(message string, users Credentials) (string, error) {
	identity, bare, err := cutHeader(message)
	if err != nil {
		return "", err
	}
	fields := strings.SplitN(bare, ",", 3)
	if len(fields) < 2 {
		return "", errMalformedSCRAM
	}
	name, hasName := strings.CutPrefix(fields[0], "n=")
	nonce, hasNonce := strings.CutPrefix(fields[1], "r=")
	if !hasName || !hasNonce || name == "" || nonce == "" {
		return "", errMalformedSCRAM
	}
	s.user, s.header, s.nonce = unescapeName.Replace(name), message[:len(message)-len(bare)], nonce+s.serverNonce
	if !firstMessage.MatchString(message) {
		return "", errors.New("the SCRAM message is malformed or not ASCII; as in Kafka, a user with other characters in the name cannot log in with SCRAM")
	}
	if len(fields) == 3 && strings.Contains(","+fields[2], ",tokenauth=true") {
		return "", errors.New("delegation tokens are not supported")
	}
	if identity != "" && identity != s.user {
		return "", errOtherIdentity
	}
	var known bool
	if s.credential, known = users.Credential(metadata.CredentialKey{User: s.user, Mechanism: s.kind}); !known {
		return "", errUnknownUser
	}
	challenge := fmt.Sprintf("r=%s,s=%s,i=%d", s.nonce, base64.StdEncoding.EncodeToString([]byte(s.credential.Salt)), s.credential.Iterations)
	s.transcript = bare + "," + challenge + ","
	return challenge, nil
}

// final reads "c=header,r=nonce[,extensions],p=proof" and returns the server's signature.
func (s *scram) final(message string) (string, error) {
	signed, encodedProof, _ := strings.Cut(message, ",p=")
	fields := strings.SplitN(signed, ",", 3)
	proof, err := base64.StdEncoding.DecodeString(encodedProof)
	h := hashOf(s.kind)
	switch {
	case err != nil || len(proof) != h().Size() || len(fields) < 2 || fields[0] != "c="+base64.StdEncoding.EncodeToString([]byte(s.header)):
		return "", errMalformedSCRAM
	case fields[1] != "r="+s.nonce:
		return "", errors.New("the client's final nonce differs from the broker's, as with librdkafka before 2.6.1, which Kafka 4 rejects too")
	}
	stored := []byte(s.credential.StoredKey)
	clientKey := mac(h, stored, s.transcript+signed)
	subtle.XORBytes(clientKey, clientKey, proof)
	if !hmac.Equal(digest(h, clientKey), stored) {
		return "", errWrongPassword
	}
	return "v=" + base64.StdEncoding.EncodeToString(mac(h, []byte(s.credential.ServerKey), s.transcript+signed)), nil
}

// cutHeader splits the GS2 header "n,[a=identity]," off the first message of SCRAM or OAUTHBEARER.
func cutHeader(message string) (identity, rest string, err error) {
	parts := strings.SplitN(message, ",", 3)
	if len(parts) != 3 || parts[0] != "n" || parts[1] != "" && !strings.HasPrefix(parts[1], "a=") {
		return "", "", errors.New(`the message does not begin with the header "n,,"; channel binding is not supported`)
	}
	return unescapeName.Replace(strings.TrimPrefix(parts[1], "a=")), parts[2], nil
}

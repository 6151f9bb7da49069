package auth

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"

	"github.com/brokersim/brokersim/metadata"
)

// The values of metadata.CredentialKey.Mechanism. The first two are Kafka's.
const (
	SHA256Credential int8 = 1
	SHA512Credential int8 = 2
	// PlainCredential is the password for PLAIN and the token endpoint, stored in the form of SCRAM-SHA-256. Kafka has
	// these passwords in its static configuration, so clients can neither list nor change them.
	PlainCredential int8 = -1
)

// The range of iteration counts that Kafka accepts for SCRAM.
const MinIterations, MaxIterations = 4096, 16384

// CredentialFor returns the kind of credential that a user needs for a SASL mechanism.
func CredentialFor(mechanism string) int8 {
	switch mechanism {
	case SCRAMSHA256:
		return SHA256Credential
	case SCRAMSHA512:
		return SHA512Credential
	}
	return PlainCredential
}

// CredentialName returns the name of the mechanism that a kind of credential is for.
func CredentialName(kind int8) string {
	switch kind {
	case SHA256Credential:
		return SCRAMSHA256
	case SHA512Credential:
		return SCRAMSHA512
	}
	return Plain
}

// Credentials looks up users' credentials. *metadata.Image implements it.
type Credentials interface {
	Credential(metadata.CredentialKey) (metadata.Credential, bool)
}

func hashOf(kind int8) func() hash.Hash {
	if kind == SHA512Credential {
		return sha512.New
	}
	return sha256.New
}

// SaltPassword returns SCRAM's SaltedPassword. Like Kafka, it does not normalize the password.
func SaltPassword(kind int8, password string, salt []byte, iterations int32) ([]byte, error) {
	h := hashOf(kind)
	return pbkdf2.Key(h, password, salt, int(iterations), h().Size())
}

// NewCredential derives the keys that a broker stores from a salted password.
func NewCredential(kind int8, salted, salt []byte, iterations int32) metadata.Credential {
	h := hashOf(kind)
	return metadata.Credential{
		Iterations: iterations, Salt: string(salt),
		StoredKey: string(digest(h, mac(h, salted, "Client Key"))), ServerKey: string(mac(h, salted, "Server Key")),
	}
}

// The most common causes of a failed login. A client is never told which of the two it was.
var (
	errUnknownUser   = errors.New("the user has no password for this mechanism")
	errWrongPassword = errors.New("the password is wrong")
)

// checkPassword checks a password against the user's PlainCredential.
func checkPassword(users Credentials, user, password string) error {
	stored, ok := users.Credential(metadata.CredentialKey{User: user, Mechanism: PlainCredential})
	if !ok {
		return errUnknownUser
	}
	salted, err := SaltPassword(PlainCredential, password, []byte(stored.Salt), stored.Iterations)
	if err != nil {
		return err
	}
	if !hmac.Equal([]byte(NewCredential(PlainCredential, salted, nil, 0).StoredKey), []byte(stored.StoredKey)) {
		return errWrongPassword
	}
	return nil
}

func mac(h func() hash.Hash, key []byte, message string) []byte {
	m := hmac.New(h, key)
	m.Write([]byte(message))
	return m.Sum(nil)
}

func digest(h func() hash.Hash, b []byte) []byte {
	d := h()
	d.Write(b)
	return d.Sum(nil)
}

// Package auth finds out who a client is. The standard library does all cryptography.
//
//   - config.go: what a listener requires of its clients.
//   - session.go: the SASL state machine of one connection, with re-authentication. It does no I/O and has no clock.
//   - plain.go, scram.go, oauth.go: the mechanisms. credential.go derives what the first two check passwords with.
//   - token.go, token_endpoint.go: JSON web tokens, and the OAuth endpoint that issues them.
//   - authority.go, certificates.go: the cluster's certificate authority, and flawed certificates.
//   - subject.go maps a certificate to a principal.
//
// No error of this package contains a password, a proof, a key or a token, so errors may go into events and logs.
package auth

// Package csp helps to write the Content-Security-Policy of an HTML file.
package csp

import (
	"crypto/sha256"
	"encoding/base64"
)

// Hash returns the source expression that allows an inline script or style sheet. The text must have LF line endings,
// because a browser converts the others before it compares the hash.
func Hash(text []byte) string {
	hash := sha256.Sum256(text)
	return "'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "'"
}

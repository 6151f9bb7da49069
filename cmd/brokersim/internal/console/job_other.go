//go:build !linux && !darwin

package console

import "io"

// Open returns nil: on this system the terminal edits lines by itself.
func Open(io.Reader, io.Writer) *Console { return nil }

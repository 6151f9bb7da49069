//go:build !linux

package network

import "net"

// holdPort does nothing on these systems. On macOS, a connection to a bound socket that does not listen would hang instead
// of being refused.
func holdPort(*net.TCPAddr) (release func()) { return nil }

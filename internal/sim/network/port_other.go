//go:build !linux

package network

import "net"

// holdPort does nothing on these systems. On macOS, a connection to a bound socket that does not listen would hang instead
// of being refused.
func holdPort(*net.TCPAddr) (release func()) { return nil }

func closeListener(l *net.TCPListener) error { return l.Close() }

// claimPort does nothing on these systems, which have no abstract Unix sockets.
func claimPort(string) (release func(), err error) { return func() {}, nil }

package bench

import (
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkLimitNetwork measures the raw speed of loopback TCP, which clients use. of=round-trip echoes 100 bytes.
// of=stream writes 256 KiB chunks to one connection. of=answer sends 100 bytes and receives 1 MiB from memory, one
// request at a time, which is an upper bound for a Fetch of that size.
func BenchmarkLimitNetwork(b *testing.B) {
	b.Run("of=round-trip", roundTrips)
	b.Run("of=stream", stream)
	b.Run("of=answer", largeResponses)
}

func roundTrips(b *testing.B) {
	client := dialTo(b, func(c net.Conn) {
		_, _ = io.CopyBuffer(struct{ io.Writer }{c}, struct{ io.Reader }{c}, make([]byte, 100))
	})
	message, took := make([]byte, 100), newHistogram()
	for b.Loop() {
		began := time.Now()
		if _, err := client.Write(message); err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadFull(client, message); err != nil {
			b.Fatal(err)
		}
		took.record(time.Since(began))
	}
	took.report(b)
}

func largeResponses(b *testing.B) {
	response, message := make([]byte, 1<<20), make([]byte, 100)
	client := dialTo(b, func(c net.Conn) {
		for asked := make([]byte, len(message)); ; {
			if _, err := io.ReadFull(c, asked); err != nil {
				return
			}
			if _, err := c.Write(response); err != nil {
				return
			}
		}
	})
	b.SetBytes(int64(len(response)))
	for into := make([]byte, len(response)); b.Loop(); {
		if _, err := client.Write(message); err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadFull(client, into); err != nil {
			b.Fatal(err)
		}
	}
}

func stream(b *testing.B) {
	var received int64
	client := dialTo(b, func(c net.Conn) {
		buf := make([]byte, rawChunk)
		for {
			n, err := c.Read(buf)
			received += int64(n)
			if err != nil {
				return
			}
		}
	})
	chunk := make([]byte, rawChunk)
	b.SetBytes(rawChunk)
	for b.Loop() {
		if _, err := client.Write(chunk); err != nil {
			b.Fatal(err)
		}
	}
	client.closeAndWait()
	require.EqualValues(b, b.N*rawChunk, received)
}

// A serverConn is a connection to a test server. closeAndWait closes it and waits until the server has read everything.
type serverConn struct {
	net.Conn
	closeAndWait func()
}

// dialTo connects to a server that serves one connection.
func dialTo(b *testing.B, serve func(net.Conn)) serverConn {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(b, err)
	var served sync.WaitGroup
	served.Go(func() {
		defer l.Close()
		c, err := l.Accept()
		if err == nil {
			serve(c)
			c.Close()
		}
	})
	c, err := net.Dial("tcp", l.Addr().String())
	require.NoError(b, err)
	d := serverConn{c, sync.OnceFunc(func() { c.Close(); served.Wait() })}
	b.Cleanup(d.closeAndWait)
	return d
}

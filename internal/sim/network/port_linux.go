package network

import (
	"errors"
	"net"
	"syscall"
)

// holdPort binds a socket that does not listen, so the kernel refuses connections and lets no other socket listen there.
// It returns the function that closes the socket, or nil if it could not be bound.
func holdPort(a *net.TCPAddr) (release func()) {
	family, address := syscall.AF_INET6, syscall.Sockaddr(&syscall.SockaddrInet6{Port: a.Port, Addr: a.AddrPort().Addr().As16()})
	if ip := a.IP.To4(); ip != nil {
		family, address = syscall.AF_INET, &syscall.SockaddrInet4{Port: a.Port, Addr: [4]byte(ip)}
	}
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	reuse := func(on int) error { return syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, on) }
	release = func() {
		_ = reuse(1) // frees the port even if a child process has the socket between fork and exec
		_ = syscall.Close(fd)
	}
	// The listener's connections may still exist, so binding needs SO_REUSEADDR. If it stayed set, others could bind too.
	if reuse(1) != nil || syscall.Bind(fd, address) != nil || reuse(0) != nil {
		release()
		return nil
	}
	return release
}

// closeListener shuts the socket down before it closes it. Otherwise the socket would go on listening for as long as a
// child process has it between fork and exec.
func closeListener(l *net.TCPListener) error {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	return l.Close()
}

// claimPort binds an abstract Unix socket that is named after a port, and fails only if another caller has done so.
// Unlike a mark, a claim leaves the port free for UDP.
func claimPort(port string) (release func(), err error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return func() {}, nil
	}
	release = func() { _ = syscall.Close(fd) }
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: "@brokersim-port-" + port}); errors.Is(err, syscall.EADDRINUSE) {
		release()
		return nil, err
	}
	return release, nil
}

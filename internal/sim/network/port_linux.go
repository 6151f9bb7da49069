package network

import (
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
	release = func() { _ = syscall.Close(fd) }
	reuse := func(on int) error { return syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, on) }
	// The listener's connections may still exist, so binding needs SO_REUSEADDR. If it stayed set, others could bind too.
	if reuse(1) != nil || syscall.Bind(fd, address) != nil || reuse(0) != nil {
		release()
		return nil
	}
	return release
}

// Package errno recognizes the errors of the operating system by their Unix names, also on Windows.
//
// Windows has error numbers of its own, and errors.Is does not match them with constants such as
// syscall.ENOSPC. Use [Is] for every error that may come from a real file or a real socket.
package errno

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// onWindows holds the numbers that Windows returns in place of each Unix error.
var onWindows = map[syscall.Errno][]syscall.Errno{
	syscall.ENOSPC:        {39, 112},          // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL
	syscall.EAFNOSUPPORT:  {10047},            // WSAEAFNOSUPPORT
	syscall.EADDRINUSE:    {10013, 10048},     // WSAEACCES (the port is reserved, or held exclusively), WSAEADDRINUSE
	syscall.EADDRNOTAVAIL: {10049},            // WSAEADDRNOTAVAIL
	syscall.ECONNRESET:    {64, 10053, 10054}, // ERROR_NETNAME_DELETED, WSAECONNABORTED, WSAECONNRESET
	syscall.ECONNREFUSED:  {1225, 10061},      // ERROR_CONNECTION_REFUSED, WSAECONNREFUSED
}

// Is reports whether err wraps target, or an error that means the same on this system.
func Is(err error, target syscall.Errno) bool { return is(runtime.GOOS, err, target) }

func is(system string, err error, target syscall.Errno) bool {
	return errors.Is(err, target) ||
		system == "windows" && slices.ContainsFunc(onWindows[target], func(e syscall.Errno) bool { return errors.Is(err, e) })
}

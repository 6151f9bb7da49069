package vfs

import "syscall"

// bootID identifies the machine's current boot; a page cache lives exactly as
// long. It returns "" if the id is not known.
func bootID() string {
	id, err := syscall.Sysctl("kern.bootsessionuuid")
	if err != nil {
		return ""
	}
	return id
}

package vfs

import (
	"os"
	"strings"
)

// bootID identifies the machine's current boot; a page cache lives exactly as
// long. It returns "" if the id is not known.
func bootID() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

//go:build !linux && !darwin

package vfs

import (
	"crypto/rand"
	"sync"
)

// bootID identifies this process, because the id of the machine's boot is not known here. The machine
// cannot have restarted while the process ran, so a node that is killed and started again has lost
// nothing. To the next process it looks as if the machine had restarted.
var bootID = sync.OnceValue(rand.Text)

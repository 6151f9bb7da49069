package openfiles

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// isTooManyOpenFiles reports whether err says that the process, or the whole machine, is out of file descriptors.
func isTooManyOpenFiles(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// NearLimit reports whether the process is almost out of file descriptors. A listener checks this before it accepts a
// connection, because connections would otherwise take each descriptor that a [Cache] frees to open another file.
func NearLimit() bool {
	f, err := os.Open(os.DevNull)
	if err != nil {
		return isTooManyOpenFiles(err)
	}
	defer f.Close()
	limit := ProcessCache().Limit()
	return int(f.Fd()) >= limit-limit/8 // the kernel assigns the lowest free descriptor
}

// Explain adds the limit and a remedy to an error about too many open files. It returns other errors unchanged.
func Explain(err error) error {
	switch {
	case errors.Is(err, syscall.EMFILE):
		return fmt.Errorf("%w: this process may open %d: raise the limit, see ulimit -n", err, Limit())
	case errors.Is(err, syscall.ENFILE):
		return fmt.Errorf("%w: that is the limit of the whole machine", err)
	}
	return err
}

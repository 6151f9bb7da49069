package vfs

import (
	"os"
	"time"
)

// Windows does not rename, replace or remove a file that is open. A node closes its own files first,
// but a virus scanner, the search indexer or Broker.Rot may have one open for a moment. So every
// change of a name on the real file system is retried for a while.

// retryTimeout is how long a change of a name is retried while the file is open elsewhere.
const retryTimeout = 2 * time.Second

func rename(from, to string) error {
	return retry(openElsewhere, func() error { return os.Rename(from, to) })
}

func remove(path string) error {
	return retry(openElsewhere, func() error { return os.Remove(path) })
}

func removeAll(path string) error {
	return retry(openElsewhere, func() error { return os.RemoveAll(path) })
}

// retry calls change until its error is not a transient one, or retryTimeout has passed.
func retry(transient func(error) bool, change func() error) error {
	err := change()
	deadline := time.Now().Add(retryTimeout)
	for pause := time.Millisecond; transient(err) && time.Now().Before(deadline); pause *= 2 {
		time.Sleep(min(pause, time.Until(deadline)))
		err = change()
	}
	return err
}

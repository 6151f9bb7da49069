package mirror

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
)

// manyEntries is the number of files and directories from which their removal takes seconds.
const manyEntries = 50_000

// removeScript removes the directory $1, also if a run has left read-only directories in it.
const removeScript = `rm -rf "$1" || { find "$1" -type d ! -perm -700 -exec chmod u+rwx {} \; ; rm -rf "$1"; }`

// Close removes the copies, which must all have been released. It does not wait for the removal of large ones.
func (m *Mirror) Close() {
	m.contents.Close()
	if len(m.idle)*len(m.tree.nodes) >= manyEntries {
		for _, c := range m.idle {
			c.removeInBackground()
		}
	}
	var removals sync.WaitGroup
	for _, c := range m.idle {
		removals.Go(func() { _ = removeAll(c.top) })
	}
	removals.Wait()
}

// removeInBackground tries to move the copy out of the scratch directory, and leaves it to a process that may outlive this one.
func (c *Copy) removeInBackground() {
	moved := c.mirror.tree.scratch + "-" + filepath.Base(c.top)
	if os.Rename(c.top, moved) != nil {
		return
	}
	remover := exec.Command("/bin/sh", "-c", removeScript, "brokersim-cleanup", moved)
	remover.Dir = "/"
	remover.Env = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	remover.SysProcAttr = ownSession()
	if remover.Start() != nil {
		_ = removeAll(moved)
		return
	}
	c.mirror.removers.Go(func() { _ = remover.Wait() })
}

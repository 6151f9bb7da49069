package broker

import (
	"maps"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// After a clean stop, a start opens a few files of each log and changes none: it syncs only what belongs
// to the broker, however many logs there are.
func TestAStartAfterACleanStopLeavesTheLogsAlone(t *testing.T) {
	const logs = 40 // of each broker, half of which have a record
	inBubble(t, 2, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", logs, 2)
		for p := range int32(logs / 2) {
			c.write(c.leader("orders", p), "orders", p, "a")
		}
		for range 2 { // the second start finds what the first has left
			for _, n := range c.brokers {
				require.NoError(t, n.broker.Stop())
				c.kill(n)
			}
			for id, n := range c.brokers {
				n.counted = &operations{n: map[string]int{}}
				c.start(id)
			}
			c.awaitUnfenced()
			c.eventually("each replica has its role", func() bool { return c.settled("orders", 2*logs) })
			for _, n := range c.brokers {
				did := n.counted.counts()
				require.LessOrEqual(t, did["open"], 6*logs)
				require.LessOrEqual(t, did["list"], logs+1)
				require.Less(t, did["create"]+did["sync"]+did["rename"]+did["remove"], logs/2)
			}
		}
	})
}

// operations counts what is done to a disk.
type operations struct {
	mu sync.Mutex
	n  map[string]int
}

func (o *operations) count(what string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.n[what]++
}

func (o *operations) counts() map[string]int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.n)
}

type countedDisk struct {
	vfs.FS
	*operations
}

func (d countedDisk) Open(name string) (vfs.File, error) {
	d.count("open")
	f, err := d.FS.Open(name)
	return countedFile{f, d.operations}, err
}

func (d countedDisk) Create(name string) (vfs.File, error) {
	d.count("create")
	f, err := d.FS.Create(name)
	return countedFile{f, d.operations}, err
}

func (d countedDisk) Remove(name string) error          { d.count("remove"); return d.FS.Remove(name) }
func (d countedDisk) Rename(from, to string) error      { d.count("rename"); return d.FS.Rename(from, to) }
func (d countedDisk) List(dir string) ([]string, error) { d.count("list"); return d.FS.List(dir) }
func (d countedDisk) SyncDir(dir string) error          { d.count("sync"); return d.FS.SyncDir(dir) }

type countedFile struct {
	vfs.File
	*operations
}

func (f countedFile) Sync() error { f.count("sync"); return f.File.Sync() }

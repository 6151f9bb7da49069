package damage

import (
	"errors"
	"io/fs"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/internal/machine"
	"github.com/brokersim/brokersim/internal/testmain"
	"github.com/brokersim/brokersim/internal/vfs"
)

// damages are the ways to damage a file.
var damages = map[string]func(t *testing.T, disk vfs.FS, name string){
	"flipped bit":      func(t *testing.T, disk vfs.FS, name string) { clustertest.FlipBit(t, disk, name, 0.5) },
	"flipped last bit": func(t *testing.T, disk vfs.FS, name string) { clustertest.FlipBit(t, disk, name, 1) },
	"cut in half":      func(t *testing.T, disk vfs.FS, name string) { shorten(t, disk, name, 0.5) },
	"emptied":          func(t *testing.T, disk vfs.FS, name string) { shorten(t, disk, name, 0) },
	"removed":          func(t *testing.T, disk vfs.FS, name string) { require.NoError(t, vfs.RemoveAll(disk, name)) },
}

func shorten(t *testing.T, disk vfs.FS, name string, to float64) {
	t.Helper()
	f, err := disk.Open(name)
	require.NoError(t, err)
	defer f.Close()
	size, err := f.Size()
	require.NoError(t, err)
	require.NoError(t, f.Truncate(int64(to*float64(size))))
	require.NoError(t, f.Sync())
}

// ofLog finds the n-th file with that suffix in the log orders-0, from the end if n is negative.
func ofLog(suffix string, n int) func(t *testing.T, disk vfs.FS) string {
	return func(t *testing.T, disk vfs.FS) string {
		names, err := disk.List("orders-0")
		require.NoError(t, err)
		var found []string
		for _, name := range names {
			if strings.HasSuffix(name, suffix) {
				found = append(found, path.Join("orders-0", name))
			}
		}
		require.Greater(t, len(found), 2, "%v", names)
		return found[(n+len(found))%len(found)]
	}
}

func named(name string) func(*testing.T, vfs.FS) string {
	return func(*testing.T, vfs.FS) string { return name }
}

// brokerFiles is every kind of file that a broker keeps.
var brokerFiles = map[string]func(t *testing.T, disk vfs.FS) string{
	"first log":       ofLog(".log", 0),
	"sealed log":      ofLog(".log", 1),
	"last sealed log": ofLog(".log", -2),
	"active log":      ofLog(".log", -1),
	"sealed index":    ofLog(".index", 1),
	"active index":    ofLog(".index", -1),
	"time index":      ofLog(".timeindex", 1),
	"milestones":      ofLog(".milestones", 1),
	"last milestones": ofLog(".milestones", -1),
	"snapshot":        ofLog(".snapshot", -1),
	"leader epochs":   named("orders-0/leader-epoch-checkpoint"),
	"topic id":        named("orders-0/partition.metadata"),
	"high watermarks": named("replication-offset-checkpoint"),
	"log starts":      named("log-start-offset-checkpoint"),
	"broker epoch":    named("broker-epoch"),
	"identity":        named("meta.properties"),
	"clean shutdown":  named(".kafka_cleanshutdown"),
	"the whole log":   named("orders-0"),
}

// eachDamage runs f for every damage to every kind of file, or for a sample of them.
func eachDamage(t *testing.T, f func(t *testing.T, c *brokertest.C, what damage)) {
	for file, find := range brokerFiles {
		for how, hurt := range damages {
			if file == "the whole log" && how != "removed" {
				continue
			}
			t.Run(file+" "+how, func(t *testing.T) {
				testmain.OneIn(t, 7)
				clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
					f(t, c, damage{file, how, find, hurt})
				}, clustertest.SmallSegments())
			})
		}
	}
}

// A damage is one way to damage one kind of file.
type damage struct {
	file, how string
	find      func(t *testing.T, disk vfs.FS) string
	hurt      func(t *testing.T, disk vfs.FS, name string)
}

// befall damages the file on a broker's disk. done is false if there is no such file.
func (d damage) befall(t *testing.T, b *brokersim.Broker) (done bool) {
	disk := machine.Of(b).Disk
	name := d.find(t, disk)
	if name != "orders-0" {
		f, err := disk.Open(name)
		if errors.Is(err, fs.ErrNotExist) {
			return false
		}
		require.NoError(t, err)
		f.Close()
	}
	d.hurt(t, disk, name)
	return true
}

// filled writes for a while, stops, and waits until all checkpoints are up to date.
func filled(t *testing.T, c *brokertest.C) *clustertest.Load {
	l := clustertest.StartLoad(t, c)
	time.Sleep(400 * time.Millisecond)
	l.Stop()
	c.Must(brokersim.Replicated("orders", 0, int64(len(l.Acked))))
	time.Sleep(6 * time.Second)
	return l
}

// restart starts a broker after damage. Without its identity the broker refuses
// to start, and needs a new disk. Otherwise it may stop as soon as it finds the
// damage; then it says so, and is started once more.
func (d damage) restart(t *testing.T, c *brokertest.C, b *brokersim.Broker) {
	t.Helper()
	err := b.Start()
	if err != nil {
		require.Equal(t, "identity", d.file)
		require.ErrorContains(t, err, "meta.properties")
		require.NoError(t, b.Wipe())
		require.NoError(t, b.Start())
		return
	}
	time.Sleep(2 * time.Second)
	startAnew(t, c, b)
}

// startAnew starts a broker again if it has found damage and stopped.
func startAnew(t *testing.T, c *brokertest.C, b *brokersim.Broker) {
	t.Helper()
	if !b.Process().Up() {
		clustertest.GaveUp(t, c, b, "corrupt")
		require.NoError(t, b.Start())
	}
}

// A file of a broker that is down is damaged. Either the broker notices or the damage does
// not matter: the broker comes back, fetches what it lacks, and all replicas are equal.
func TestDamageOfABrokerThatIsDown(t *testing.T) {
	eachDamage(t, func(t *testing.T, c *brokertest.C, d damage) {
		l := filled(t, c)
		hurt := c.Leader("orders", 0)
		end := (*brokersim.Broker).Kill
		if d.file == "clean shutdown" {
			end = (*brokersim.Broker).Stop
		}
		require.NoError(t, end(hurt))
		c.Must(brokersim.NewLeader("orders", 0, hurt.ID()))
		if !d.befall(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		d.restart(t, c, hurt)
		l.More(t)
		l.EqualAgain(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

// The same, but the damaged broker was the last one in sync. It does not lead with
// records missing: either it leads with everything, or another broker does that is
// known to have everything. A bit that has flipped in a place that is not read at a
// start is found soon afterwards; then the broker leads only until another one can.
func TestDamageOfTheLastOne(t *testing.T) {
	eachDamage(t, func(t *testing.T, c *brokertest.C, d damage) {
		l := filled(t, c)
		hurt, others := c.Leader("orders", 0), c.Followers("orders", 0)
		for _, b := range others {
			require.NoError(t, b.Kill())
			c.Must(brokersim.NotInISR("orders", 0, b.ID()))
		}
		if d.file == "clean shutdown" {
			require.NoError(t, hurt.Stop())
		} else {
			require.NoError(t, hurt.Kill())
		}
		c.Must(brokersim.NoLeader("orders", 0))
		if !d.befall(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		d.restart(t, c, hurt)
		require.NoError(t, others[0].Start())
		time.Sleep(3 * time.Second)
		require.NoError(t, others[1].Start())
		time.Sleep(3 * time.Second)
		startAnew(t, c, hurt) // it went on for as long as no other broker could lead
		c.Must(brokersim.HasLeader("orders", 0))
		l.More(t)
		l.EqualAgain(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

// A file is damaged while its broker runs. Nothing wrong is served, and after a
// restart of that broker, and then of all brokers at once, all replicas are equal.
func TestDamageBelowARunningBroker(t *testing.T) {
	eachDamage(t, func(t *testing.T, c *brokertest.C, d damage) {
		l := filled(t, c)
		hurt := c.Leader("orders", 0)
		if !d.befall(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		n := len(l.Acked)
		require.Equal(t, l.Acked, clustertest.Consume(t, c, n)[:n])
		l.More(t)
		if hurt.Process().Up() {
			require.NoError(t, hurt.Kill())
			c.Must(brokersim.NewLeader("orders", 0, hurt.ID()))
		}
		d.restart(t, c, hurt)
		l.EqualAgain(t)
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
		}
		l.EqualAgain(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

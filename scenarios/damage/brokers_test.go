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
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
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

// logFile returns a function that finds the n-th file with that suffix in the log orders-0, counted from the end if n is
// negative.
func logFile(suffix string, n int) func(t *testing.T, disk vfs.FS) string {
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
	"first log":       logFile(".log", 0),
	"sealed log":      logFile(".log", 1),
	"last sealed log": logFile(".log", -2),
	"active log":      logFile(".log", -1),
	"sealed index":    logFile(".index", 1),
	"active index":    logFile(".index", -1),
	"time index":      logFile(".timeindex", 1),
	"milestones":      logFile(".milestones", 1),
	"last milestones": logFile(".milestones", -1),
	"snapshot":        logFile(".snapshot", -1),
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
		for how, corrupt := range damages {
			if file == "the whole log" && how != "removed" {
				continue
			}
			t.Run(file+" "+how, func(t *testing.T) {
				testmain.OneIn(t, 7)
				clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
					f(t, c, damage{file, how, find, corrupt})
				}, clustertest.SmallSegments())
			})
		}
	}
}

// A damage is one way to damage one kind of file.
type damage struct {
	file, how string
	find      func(t *testing.T, disk vfs.FS) string
	corrupt   func(t *testing.T, disk vfs.FS, name string)
}

// apply damages the file on a broker's disk. done is false if there is no such file.
func (d damage) apply(t *testing.T, b *brokersim.Broker) (done bool) {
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
	d.corrupt(t, disk, name)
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

// restart starts a broker after damage. If its meta.properties is damaged, the start fails and restart wipes the disk.
// Otherwise the broker may find the damage, report it and stop; restart then starts it again.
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
	restartIfStopped(t, c, b)
}

// restartIfStopped starts a broker again if it has found damage and stopped.
func restartIfStopped(t *testing.T, c *brokertest.C, b *brokersim.Broker) {
	t.Helper()
	if !b.Process().Up() {
		clustertest.RequireFailed(t, c, b, "corrupt")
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
		if !d.apply(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		d.restart(t, c, hurt)
		l.ProduceMore(t)
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

// The damaged broker was the last in-sync replica. The next leader must have every record, whether it is this broker or
// another one. A flipped bit in a place that is not read at startup is found soon afterwards, and the broker then leads
// only until another one can.
func TestNextLeaderIsCompleteAfterDamageToLastInSyncReplica(t *testing.T) {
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
		if !d.apply(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		d.restart(t, c, hurt)
		require.NoError(t, others[0].Start())
		time.Sleep(3 * time.Second)
		require.NoError(t, others[1].Start())
		time.Sleep(3 * time.Second)
		restartIfStopped(t, c, hurt) // it kept running while no other broker could lead
		c.Must(brokersim.HasLeader("orders", 0))
		l.ProduceMore(t)
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

// A file is damaged while its broker runs. Consumers get no corrupt data, and all replicas are equal after a restart of
// that broker and again after a restart of all brokers.
func TestDamageWhileBrokerRuns(t *testing.T) {
	eachDamage(t, func(t *testing.T, c *brokertest.C, d damage) {
		l := filled(t, c)
		hurt := c.Leader("orders", 0)
		if !d.apply(t, hurt) {
			t.Skipf("there is no %s here", d.file)
		}
		n := len(l.Acked)
		require.Equal(t, l.Acked, clustertest.Consume(t, c, n)[:n])
		l.ProduceMore(t)
		if hurt.Process().Up() {
			require.NoError(t, hurt.Kill())
			c.Must(brokersim.NewLeader("orders", 0, hurt.ID()))
		}
		d.restart(t, c, hurt)
		l.RequireReplicasEqual(t)
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
		}
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	})
}

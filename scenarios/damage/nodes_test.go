package damage

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// snapshotAndKillNode creates enough topics for Raft to take snapshots, and then kills one coordinator node.
func snapshotAndKillNode(t *testing.T, c *brokertest.C, topics int) (down *brokersim.Node, l *clustertest.Load) {
	t.Helper()
	l = clustertest.StartSlowLoad(t, c)
	for i := range topics {
		c.CreateTopic(fmt.Sprint("topic-", i), 1, 1)
	}
	time.Sleep(5 * time.Second)
	down = c.Coordinator().Nodes()[2]
	require.NoError(t, down.Kill())
	c.Must(brokersim.ActiveCoordinator())
	return down, l
}

// restartDamagedNode starts a coordinator node after damage. Either the start fails with a one-line error that contains
// one of says, and the quorum continues without the node, or the node joins and catches up.
func restartDamagedNode(t *testing.T, c *brokertest.C, node *brokersim.Node, l *clustertest.Load, says ...string) (failed bool) {
	t.Helper()
	if err := node.Start(); err != nil {
		ok := false
		for _, s := range says {
			ok = ok || strings.Contains(err.Error(), s)
		}
		require.True(t, ok, "%v", err)
		require.NotContains(t, err.Error(), "\n")
		require.Equal(t, brokersim.Failed, node.Process())
		failed = true
	}
	c.CreateTopic("after", 1, 1)
	c.Must(func(s brokersim.Snapshot) (bool, string) {
		for _, n := range s.Quorum.Nodes {
			if n.Process.Up() && n.Offset != s.Offset {
				return false, "every node to apply the whole metadata log"
			}
		}
		return true, ""
	})
	l.RequireReplicasEqual(t)
	return failed
}

// The test damages a coordinator node's journal and snapshots on the in-memory disk, and its meta.properties on real
// files.
func TestCoordinatorNodeHandlesDamagedFiles(t *testing.T) {
	for file, kind := range map[string]string{"raft.log": "memory", "snapshot-": "memory", "meta.properties": "files"} {
		for how, hurt := range damages {
			t.Run(file+" "+how, func(t *testing.T) {
				clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
					node, l := snapshotAndKillNode(t, c, 6)
					disk, done := machine.Of(node).Disk, false
					names, err := disk.List(".")
					require.NoError(t, err)
					for _, name := range names {
						if strings.HasPrefix(name, file) {
							hurt(t, disk, name)
							done = true
						}
					}
					require.True(t, done, "there is no %s here", file)
					restartDamagedNode(t, c, node, l, "is corrupt", "the newest whole snapshot ends at", "meta.properties")
				}, clustertest.SmallSegments(), brokersim.SnapshotEvery(4))
			})
		}
	}
}

// A damaged entry in raft.db is detected, and no damage to that file crashes the process.
func TestDamageToRaftDatabaseIsDetected(t *testing.T) {
	dir, topics := t.TempDir(), 12
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, clustertest.SmallSegments(), brokersim.DataDir(dir))
		node, l := snapshotAndKillNode(t, c, topics)
		disk, err := vfs.NewOS(filepath.Join(dir, node.Name()))
		require.NoError(t, err)
		whole, err := vfs.ReadFile(disk, "raft.db")
		require.NoError(t, err)
		startsOn := func(damaged []byte) error {
			require.NoError(t, vfs.WriteFileSynced(disk, "raft.db", damaged))
			err := node.Start()
			if err == nil {
				time.Sleep(2 * time.Second)
				require.NoError(t, node.Kill())
			}
			return err
		}
		for i := 0; i < topics; i += 3 {
			name := fmt.Appendf(nil, "topic-%d", i)
			require.Contains(t, string(whole), string(name))
			err := startsOn(bytes.ReplaceAll(whole, name, bytes.ToUpper(name))) // free pages also hold copies of the name
			require.ErrorContains(t, err, "raft.db: ")
			require.NotContains(t, err.Error(), "\n")
		}
		for at := 0; at < len(whole); at += len(whole) / 8 {
			damaged := bytes.Clone(whole)
			damaged[at] ^= 1
			if err := startsOn(damaged); err != nil { // the start succeeds if the byte is unused
				require.ErrorContains(t, err, "raft.db: ")
				require.NotContains(t, err.Error(), "\n")
			}
		}
		for how, says := range map[string]string{"emptied": "the database is gone", "cut in half": "", "removed": "the database is gone"} {
			require.NoError(t, vfs.WriteFileSynced(disk, "raft.db", whole))
			damages[how](t, disk, "raft.db")
			if err := node.Start(); err != nil {
				require.ErrorContains(t, err, says)
			} else {
				require.Empty(t, says)
				require.NoError(t, node.Kill())
			}
		}
		require.NoError(t, vfs.WriteFileSynced(disk, "raft.db", whole))
		require.False(t, restartDamagedNode(t, c, node, l))
	})
}

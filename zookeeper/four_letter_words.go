package zookeeper

// This file implements ZooKeeper's four-letter commands. A connection that starts with four letters instead of a
// frame length gets a text response and is closed.

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
)

// version is the ZooKeeper release whose protocol is served. Clients use it to decide which requests to send.
const version = "3.9.0-brokersim"

func isFourLetterWord(b []byte) bool {
	return len(b) == 4 && !bytes.ContainsFunc(b, func(r rune) bool { return r < 'a' || r > 'z' })
}

func (srv *Server) runFourLetterWord(word string) string {
	serves, active := srv.cfg.Quorum.Role()
	mode := "follower"
	if active {
		mode = "leader"
	}
	members := srv.describeMembers(active)
	srv.mu.Lock()
	defer srv.mu.Unlock()
	switch {
	case word == "ruok":
		return "imok"
	case word == "envi":
		return "Environment:\nzookeeper.version=" + version + "\n"
	case !serves:
		return "This ZooKeeper instance is not currently serving requests\n"
	case word == "isro":
		return "rw"
	case word == "srvr", word == "stat":
		return srv.statLocked(mode, word == "stat")
	case word == "mntr":
		return srv.monitorLocked(mode) + members
	case word == "dump":
		return dumpSessions(srv.tree)
	}
	return word + " is not executed because it is not in the whitelist.\n"
}

// statLocked returns the output of srvr or stat: the lines that tools parse, in ZooKeeper's order.
func (srv *Server) statLocked(mode string, withClients bool) string {
	var b strings.Builder
	// Parsers require a build date, so the cluster's start time is used.
	fmt.Fprintf(&b, "Zookeeper version: %s, built on %s\n", version, srv.cfg.Started.UTC().Format("01/02/2006 15:04 MST"))
	if withClients {
		b.WriteString("Clients:\n")
		for _, id := range slices.Sorted(maps.Keys(srv.sessions)) {
			fmt.Fprintf(&b, " /%v[1](sid=%#x)\n", srv.sessions[id].nc.RemoteAddr(), id)
		}
		b.WriteString("\n")
	}
	c := srv.traffic.read()
	fmt.Fprintf(&b, "Latency min/avg/max: %d/%.4f/%d\n", c.shortest.Milliseconds(), c.mean(), c.longest.Milliseconds())
	fmt.Fprintf(&b, "Received: %d\nSent: %d\nConnections: %d\nOutstanding: %d\n", c.received, c.done, len(srv.sessions), c.outstanding)
	fmt.Fprintf(&b, "Zxid: %#x\nMode: %s\nNode count: %d\n", srv.zxid, mode, 1+srv.descendantsLocked(znode.Root))
	return b.String()
}

func (srv *Server) monitorLocked(mode string) string {
	watches, ephemerals, sessions := 0, 0, srv.tree.Sessions()
	for _, s := range srv.sessions {
		watches += len(s.watched.paths)
	}
	for _, s := range sessions {
		ephemerals += len(srv.tree.Ephemerals(s.ID))
	}
	c := srv.traffic.read()
	return fmt.Sprintf("zk_version\t%s\nzk_server_state\t%s\nzk_num_alive_connections\t%d\nzk_global_sessions\t%d\n"+
		"zk_znode_count\t%d\nzk_watch_count\t%d\nzk_ephemerals_count\t%d\nzk_approximate_data_size\t%d\n"+
		"zk_min_latency\t%d\nzk_avg_latency\t%.4f\nzk_max_latency\t%d\n"+
		"zk_packets_received\t%d\nzk_packets_sent\t%d\nzk_outstanding_requests\t%d\nzk_uptime\t%d\n",
		version, mode, len(srv.sessions), len(sessions), 1+srv.descendantsLocked(znode.Root), watches, ephemerals, srv.tree.Size(),
		c.shortest.Milliseconds(), c.mean(), c.longest.Milliseconds(),
		c.received, c.done, c.outstanding, time.Since(srv.opened).Milliseconds())
}

// describeMembers returns the lines of mntr about the quorum. As in ZooKeeper, only the leader reports followers.
// ZooKeeper 3.6 renamed zk_followers to zk_learners, and monitoring tools read either.
func (srv *Server) describeMembers(active bool) string {
	e, ok := srv.cfg.Quorum.(Ensemble)
	if !ok {
		return ""
	}
	nodes, followers, synced := e.Members()
	lines := fmt.Sprintf("zk_quorum_size\t%d\n", nodes)
	if active {
		lines += fmt.Sprintf("zk_learners\t%d\nzk_followers\t%[1]d\nzk_synced_followers\t%d\n", followers, synced)
	}
	return lines
}

func dumpSessions(t *znode.Tree) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Sessions (%d):\n", len(t.Sessions()))
	for _, s := range t.Sessions() {
		fmt.Fprintf(&b, "%#x:\t%dms\n", s.ID, s.Timeout.Milliseconds())
		for _, path := range t.Ephemerals(s.ID) {
			fmt.Fprintf(&b, "\t%s\n", path)
		}
	}
	return b.String()
}

package coordinator

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger passes Raft's log messages to slog. Raft reports each failed attempt to reach a node, and each step
// of an election, as an error or a warning. Here tests stop nodes on purpose and events report the outcome, so
// these messages are debug output.
type raftLogger struct {
	hclog.Logger // a null logger, for the methods that are not defined below
	to           *slog.Logger
	ending       func() bool // whether the node is being stopped, which makes its disk and its network fail
}

func newRaftLogger(to *slog.Logger, ending func() bool) hclog.Logger {
	return raftLogger{hclog.NewNullLogger(), to, ending}
}

func (l raftLogger) Debug(msg string, args ...any) { l.log(slog.LevelDebug, msg, args) }
func (l raftLogger) Info(msg string, args ...any)  { l.log(slog.LevelInfo, msg, args) }
func (l raftLogger) Warn(msg string, args ...any)  { l.log(slog.LevelWarn, msg, args) }
func (l raftLogger) Error(msg string, args ...any) { l.log(slog.LevelError, msg, args) }

func (l raftLogger) Named(string) hclog.Logger { return l }

func (l raftLogger) With(args ...any) hclog.Logger {
	l.to = l.to.With(args...)
	return l
}

func (l raftLogger) log(level slog.Level, msg string, args []any) {
	if level > slog.LevelInfo && (l.ending() || expectedOfRaft(msg, args)) {
		level = slog.LevelDebug
	}
	if l.to.Enabled(context.Background(), level) {
		l.to.Log(context.Background(), level, "raft: "+msg, args...)
	}
}

// expectedOfRaft reports whether a message belongs to Raft's normal reaction to a node that is down, slow or cut off.
func expectedOfRaft(msg string, args []any) bool {
	for _, arg := range args {
		if err, ok := arg.(error); ok && errors.Is(err, raft.ErrLogNotFound) {
			return true // A snapshot has replaced the entry, or the follower does not have it yet.
		}
		if err, ok := arg.(error); ok && errors.Is(err, raft.ErrNothingNewToSnapshot) {
			return true // The node has applied no entry yet.
		}
	}
	return slices.ContainsFunc(expectedMessages, func(prefix string) bool { return strings.HasPrefix(msg, prefix) })
}

var expectedMessages = []string{
	// Another node cannot be reached.
	"failed to heartbeat to", "failed to appendEntries to", "failed to make requestVote RPC", "failed to contact",
	"failed to install snapshot", "failed to send snapshot to", "failed to copy snapshot", "failed to receive whole snapshot",
	// The nodes elect a leader.
	"heartbeat timeout reached, starting election", "Election timeout reached", "duplicate requestVote",
	"rejecting vote request since our last", "rejecting pre-vote request since our last",
	"rejecting vote request since we have a leader", "rejecting pre-vote request since we have a leader",
	"new leader elected", "peer has newer term",
	// A follower catches up.
	"appendEntries rejected", "installSnapshot rejected", "previous log term mis-match", "clearing log suffix",
	"skipping application of old log",
}

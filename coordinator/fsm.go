package coordinator

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
	"github.com/brokersim/brokersim/zookeeper"
)

// fsm is the Raft state machine. It applies committed entries to the state, and publishes their changes to brokers
// and to the event stream. Raft calls it on one goroutine. It never blocks, and never takes a lock that a blocked
// caller could hold. It keeps no reference to a raft.Log.
type fsm struct {
	state       *state.State
	znodes      atomic.Pointer[znode.Tree] // what ZooKeeper's clients have stored
	zkServer    *zkServer
	founding    *metadata.BrokerConfig // see Config.Founding
	metadataLog *metadataLog
	trimmer     *logTrimmer
	events      event.Sink
	trace       trace.Tap
	logger      *slog.Logger
	groups      groupEventSource
	executions  *executions // nil if the cluster has no authorizer
	// applied is called for each entry, with the node and the number from the entry's submission id.
	applied func(node int32, number, term uint64, r state.Result)
}

// Apply executes one entry and wakes the goroutine that waits for it. An entry without data changes nothing.
func (f *fsm) Apply(l *raft.Log) any {
	var result state.Result
	var zkEntry zookeeper.Entry
	switch {
	case znode.HasMagicByte(l.Data):
		zkEntry.Command, zkEntry.Result = f.znodeCommand(l)
	case len(l.Data) > 0:
		result = f.command(l)
	}
	// The submission id names the node that was the leader when the entry was written. The current leader may differ,
	// because this node may be replaying its log.
	node, number := parseSubmissionID(l.Extensions)
	zkEntry.Active, zkEntry.Term, zkEntry.Image = node, l.Term, f.state.Image()
	zkEntry.Zxid, zkEntry.Deltas, zkEntry.Tree = int64(l.Index), result.Deltas, f.znodes.Load()
	f.zkServer.apply(zkEntry, len(l.Data) > 0)
	f.trimmer.recordApplied(len(l.Data))
	f.applied(node, number, l.Term, result)
	return nil
}

func (f *fsm) command(l *raft.Log) state.Result {
	cmd, err := state.DecodeCommand(l.Data)
	if err != nil {
		// Every node fails to decode the same entry, so all of them stay in the same state.
		f.logger.Error("cannot decode the command in a Raft entry", "index", l.Index, "error", err)
		return state.Result{Err: fmt.Errorf("entry %d: %w", l.Index, err)}
	}
	offset, term := int64(l.Index), int32(l.Term)
	before := f.state.Image()
	if forwarded, ok := cmd.(state.DeduplicatedRequest); ok {
		f.executions.remember(forwarded.Origin, before)
	}
	result := f.state.Apply(offset, cmd)
	if len(result.Deltas) == 0 {
		return result
	}
	// Emit the events before publishing, so that a broker's reaction to a change is recorded after the change.
	events := append(eventsOf(before, result), f.groups.events(before, offset, result.Deltas)...)
	f.trace.Add(trace.Entry{Kind: trace.Decided, Image: f.state.Image()})
	if len(events) > 0 {
		f.events.EmitAt(offset, events...)
	}
	if slices.ContainsFunc(result.Deltas, changesTopics) {
		f.metadataLog.topicsChanged.Store(offset)
	}
	f.metadataLog.publish(f.state.Image(), term, offset, wire.MetadataBatch(offset, term, metadata.AppendDeltas(nil, result.Deltas)))
	return result
}

// znodeCommand applies an entry that belongs to the znode tree. Such entries are not sent to brokers.
func (f *fsm) znodeCommand(l *raft.Log) (znode.Command, znode.Result) {
	c, err := znode.DecodeCommand(l.Data)
	if err != nil {
		f.logger.Error("cannot decode the command in a Raft entry", "index", l.Index, "error", err)
		return znode.Command{}, znode.Result{}
	}
	tree, result := f.znodes.Load().Apply(int64(l.Index), c)
	f.znodes.Store(tree)
	if c.Kind == znode.Expire && result.Err == nil {
		f.events.EmitAt(int64(l.Index), event.Event{Kind: event.ZooKeeperSessionExpired, Part: -1, Data: map[string]any{
			"session": result.Session.ID, "timeout": result.Session.Timeout, "ephemerals": len(result.Changes),
		}})
	}
	return c, result
}

// Snapshot captures the state. Apply continues while it is encoded.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.trimmer.snapshotBegins()
	return fsmSnapshot{f.state.Snapshot(), f.znodes.Load(), &f.trimmer.snapshotSize}, nil
}

type fsmSnapshot struct {
	state.Snapshot
	znodes *znode.Tree
	size   *atomic.Int64 // where Persist records the encoded size
}

func (s fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	encoded := s.AppendTo(s.znodes.AppendTo(nil))
	s.size.Store(int64(len(encoded)))
	if _, err := sink.Write(encoded); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (s fsmSnapshot) Release() {}

// Restore replaces the whole state by a snapshot.
func (f *fsm) Restore(source io.ReadCloser) error {
	b, err := io.ReadAll(source)
	if err != nil {
		return err
	}
	tree, rest, err := znode.DecodeTree(b)
	if err != nil {
		return fmt.Errorf("the znodes of a Raft snapshot: %w", err)
	}
	s, err := state.Decode(rest, f.founding)
	if err != nil {
		return fmt.Errorf("a Raft snapshot: %w", err)
	}
	f.state, f.groups = s, groupEventSource{}
	f.executions.restore(s.Executed())
	f.metadataLog.reset(s.Image(), 0)
	f.trimmer.recordRestore(len(b))
	f.znodes.Store(tree)
	f.zkServer.reset(tree, s.Image())
	return nil
}

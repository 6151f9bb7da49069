package event

import (
	"context"
	"io"
	"iter"
	"time"
)

const BrokerFailed Kind = "broker.failed"
const BrokerFenced Kind = "broker.fenced"
const BrokerGone Kind = "broker.gone"
const BrokerKilled Kind = "broker.killed"
const BrokerPaused Kind = "broker.paused"
const BrokerPoweredOff Kind = "broker.powered-off"
const BrokerRegistered Kind = "broker.registered"
const BrokerResumed Kind = "broker.resumed"
const BrokerShuttingDown Kind = "broker.shutting-down"
const BrokerStarted Kind = "broker.started"
const BrokerStopped Kind = "broker.stopped"
const BrokerUnfenced Kind = "broker.unfenced"
const CaughtUp Kind = "replica.caught-up"
const CoordinatorActive Kind = "coordinator.active"
const CoordinatorFailed Kind = "coordinator.failed"
const CoordinatorKilled Kind = "coordinator.killed"
const CoordinatorPaused Kind = "coordinator.paused"
const CoordinatorPowerOff Kind = "coordinator.powered-off"
const CoordinatorResumed Kind = "coordinator.resumed"
const CoordinatorStarted Kind = "coordinator.started"
const ELRChanged Kind = "elr.changed"
const EpochStarted Kind = "epoch.started"
const FaultHealed Kind = "fault.healed"
const FaultInjected Kind = "fault.injected"
const FetcherFailed Kind = "fetcher.failed"
const GroupDeleted Kind = "group.deleted"
const GroupGeneration Kind = "group.generation"
const GroupMemberExpired Kind = "group.member-expired"
const GroupMemberJoined Kind = "group.member-joined"
const GroupMemberLeft Kind = "group.member-left"
const GroupMemberReplaced Kind = "group.member-replaced"
const GroupRebalancing Kind = "group.rebalancing"
const GroupStable Kind = "group.stable"
const HWAdvanced Kind = "hw.advanced"
const ISRGrown Kind = "isr.grown"
const ISRShrunk Kind = "isr.shrunk"
const LeaderElected Kind = "leader.elected"
const LeaderLost Kind = "leader.lost"
const LogCompacted Kind = "log.compacted"
const LogDamaged Kind = "log.damaged"
const LogRecovered Kind = "log.recovered"
const LogReset Kind = "log.reset"
const LogStartMoved Kind = "log.start-moved"
const LogTruncated Kind = "log.truncated"
const Lost Kind = "event.lost"
const OffsetsLoaded Kind = "offsets.loaded"
const SessionExpired Kind = "session.expired"
const TopicCreated Kind = "topic.created"
const TopicDeleted Kind = "topic.deleted"

var Discard Sink

func BrokerNode(id int32) string                                     { panic(0) }
func CoordinatorNode(id int32) string                                { panic(0) }
func Elapsed(d time.Duration) string                                 { panic(0) }
func FaultKey(id int) Key                                            { panic(0) }
func GenerationKey(group string, generation int32) Key               { panic(0) }
func LeaderKey(topic string, partition int32, leaderEpoch int32) Key { panic(0) }
func MemberKey(group string, member string) Key                      { panic(0) }
func Narrate(e Event) string                                         { panic(0) }
func NewLog(capacity int) *Log                                       { panic(0) }
func ProcessKey(node string) Key                                     { panic(0) }
func RebalanceKey(group string, generation int32) Key                { panic(0) }
func RegistrationKey(broker int32, epoch int64) Key                  { panic(0) }
func SessionKey(broker int32, epoch int64) Key                       { panic(0) }
func Trace(w io.Writer, events iter.Seq[Event]) error                { panic(0) }

type Event struct {
	Seq     uint64
	Time    time.Time
	Kind    Kind
	Node    string
	Topic   string
	Part    int32
	Cause   uint64
	Data    map[string]any
	Key     Key
	Also    Key
	Because []Key
}

type Key string

type Kind string

type Log struct {
	hidden []int
}

func (*Log) Changed() <-chan struct{}                              { panic(0) }
func (*Log) Close()                                                { panic(0) }
func (*Log) Emit(events ...Event)                                  { panic(0) }
func (*Log) EmitAt(offset int64, events ...Event)                  { panic(0) }
func (*Log) Follow() iter.Seq[Event]                               { panic(0) }
func (*Log) Last() uint64                                          { panic(0) }
func (*Log) Newest(n int) []Event                                  { panic(0) }
func (*Log) Since(ctx context.Context, seq uint64) iter.Seq[Event] { panic(0) }
func (*Log) Tap(f func(Event))                                     { panic(0) }
func (*Log) WakeOn(kind Kind) (stop func())                        { panic(0) }
func (*Log) Wants(kind Kind) bool                                  { panic(0) }
func (*Log) Watch(kind Kind) (stop func())                         { panic(0) }

type Narrator struct {
	Zero     time.Time
	Skip     []Kind
	Internal bool
}

func (*Narrator) Line(e Event) string                            { panic(0) }
func (*Narrator) Say(at time.Time, words string) string          { panic(0) }
func (*Narrator) Tell(w io.Writer, events iter.Seq[Event]) error { panic(0) }

type Sink interface {
	Emit(events ...Event)
	EmitAt(offset int64, events ...Event)
	Wants(kind Kind) bool
}

// What programs written against 14a694d use. See .ci/api.

package brokersim

import (
	"context"
	"io"
	"iter"
	"log/slog"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/event"
)

const Clients End = "clients"
const DropRequest drop = 0
const DropResponse drop = 1
const Failed Process = "failed"
const Fenced Registration = "fenced"
const HoldRequest hold = 0
const HoldResponse hold = 1
const Killed Process = "killed"
const Off Process = "off"
const Paused Process = "paused"
const Running Process = "running"
const ShuttingDown Registration = "shutting-down"
const Stopped Process = "stopped"
const Unfenced Registration = "unfenced"
const Unknown Registration = "unknown"

var ErrClosed error

func ActiveCoordinator() Cond                                                         { panic(0) }
func Advertise(host string) Option                                                    { panic(0) }
func All(conds ...Cond) Cond                                                          { panic(0) }
func Answer(err *kerr.Error) Action                                                   { panic(0) }
func Any(conds ...Cond) Cond                                                          { panic(0) }
func B(id int32) End                                                                  { panic(0) }
func BrokerConfig(kv ...string) Option                                                { panic(0) }
func Brokers(n int) Option                                                            { panic(0) }
func Committed(topic string, partition int32, offset int64) Cond                      { panic(0) }
func CommittedOffset(group string, topic string, partition int32, atLeast int64) Cond { panic(0) }
func Coordinators(n int) Option                                                       { panic(0) }
func DataDir(dir string) Option                                                       { panic(0) }
func EventCapacity(n int) Option                                                      { panic(0) }
func FullISR() Cond                                                                   { panic(0) }
func GroupEmpty(group string) Cond                                                    { panic(0) }
func GroupGeneration(group string, atLeast int32) Cond                                { panic(0) }
func GroupGone(group string) Cond                                                     { panic(0) }
func GroupServed(group string) Cond                                                   { panic(0) }
func GroupStable(group string, members int) Cond                                      { panic(0) }
func HasLeader(topic string, partition int32) Cond                                    { panic(0) }
func ISR(topic string, partition int32, brokers ...int32) Cond                        { panic(0) }
func InISR(topic string, partition int32, broker int32) Cond                          { panic(0) }
func InMemoryClients() Option                                                         { panic(0) }
func KafkaTimings() Option                                                            { panic(0) }
func LedBy(topic string, partition int32, broker int32) Cond                          { panic(0) }
func Listen(hosts ...string) Option                                                   { panic(0) }
func Logger(l *slog.Logger) Option                                                    { panic(0) }
func New(ctx context.Context, opts ...Option) (*Cluster, error)                       { panic(0) }
func NewLeader(topic string, partition int32, not int32) Cond                         { panic(0) }
func NoLeader(topic string, partition int32) Cond                                     { panic(0) }
func Not(cond Cond, what string) Cond                                                 { panic(0) }
func NotInISR(topic string, partition int32, broker int32) Cond                       { panic(0) }
func OwnedBy(group string, topic string, partition int32, clientID string) Cond       { panic(0) }
func Ports(first int) Option                                                          { panic(0) }
func Q(id int32) End                                                                  { panic(0) }
func Racks(racks ...string) Option                                                    { panic(0) }
func Registered(broker int32, as Registration) Cond                                   { panic(0) }
func Replicated(topic string, partition int32, offset int64) Cond                     { panic(0) }
func Seed(n uint64) Option                                                            { panic(0) }
func SnapshotEvery(entries int) Option                                                { panic(0) }
func Timescale(f float64) Option                                                      { panic(0) }
func Topic(name string, partitions int, rf int, cfg ...string) Option                 { panic(0) }
func TraceTo(w io.Writer) Option                                                      { panic(0) }

type Action interface {
	action()
}

type Batch struct {
	BaseOffset  int64
	LastOffset  int64
	LeaderEpoch int32
	Bytes       int
	Sum         uint32
}

type Broker struct {
	hidden []int
}

func (*Broker) Addr() string { panic(0) }
func (*Broker) Batches(topic string, partition int32, from int64, to int64) ([]Batch, error) {
	panic(0)
}
func (*Broker) Disk() *Disk                                                                { panic(0) }
func (*Broker) FailNext(apiKey int16, err *kerr.Error, n int) *Fault                       { panic(0) }
func (*Broker) ID() int32                                                                  { panic(0) }
func (*Broker) Isolate() *Fault                                                            { panic(0) }
func (*Broker) Kill() error                                                                { panic(0) }
func (*Broker) Name() string                                                               { panic(0) }
func (*Broker) Pause()                                                                     { panic(0) }
func (*Broker) PowerOff() error                                                            { panic(0) }
func (*Broker) Process() Process                                                           { panic(0) }
func (*Broker) Resume()                                                                    { panic(0) }
func (*Broker) Rot(topic string, partition int32, place float64) (where string, err error) { panic(0) }
func (*Broker) Start() error                                                               { panic(0) }
func (*Broker) Stop() error                                                                { panic(0) }
func (*Broker) Wipe() error                                                                { panic(0) }

type BrokerState struct {
	ID           int32
	Rack         string
	Process      Process
	Failure      string
	Registration Registration
	Epoch        int64
	Offset       int64
}

type Cluster struct {
	hidden []int
}

func (*Cluster) Addrs() []string                                                         { panic(0) }
func (*Cluster) Broker(id int32) *Broker                                                 { panic(0) }
func (*Cluster) Brokers() []*Broker                                                      { panic(0) }
func (*Cluster) Close() error                                                            { panic(0) }
func (*Cluster) Coordinator() *Quorum                                                    { panic(0) }
func (*Cluster) CreateTopic(name string, partitions int, rf int, cfg ...string) error    { panic(0) }
func (*Cluster) Dial(ctx context.Context, network string, addr string) (net.Conn, error) { panic(0) }
func (*Cluster) Dump(w io.Writer)                                                        { panic(0) }
func (*Cluster) Events(ctx context.Context, since uint64) iter.Seq[Event]                { panic(0) }
func (*Cluster) Followers(topic string, partition int32) []*Broker                       { panic(0) }
func (*Cluster) Goroutines() []string                                                    { panic(0) }
func (*Cluster) Heal()                                                                   { panic(0) }
func (*Cluster) Leader(topic string, partition int32) *Broker                            { panic(0) }
func (*Cluster) Net() *Network                                                           { panic(0) }
func (*Cluster) Partition(topic string, partition int32) PartitionState                  { panic(0) }
func (*Cluster) Snapshot() Snapshot                                                      { panic(0) }
func (*Cluster) Wait(ctx context.Context, cond Cond) error                               { panic(0) }
func (*Cluster) Watch(kind event.Kind) (stop func())                                     { panic(0) }

type Cond func(Snapshot) (ok bool, why string)

type Delay int64

type Disk struct {
	hidden int
}

func (*Disk) Fail(err error) *Fault                                { panic(0) }
func (*Disk) Full() *Fault                                         { panic(0) }
func (*Disk) Slow(write time.Duration, fsync time.Duration) *Fault { panic(0) }

type End string

type EpochStart struct {
	Epoch  int32
	Offset int64
}

type Event = event.Event
type Fault struct {
	hidden []int
}

func (*Fault) Err() error     { panic(0) }
func (*Fault) Heal()          { panic(0) }
func (*Fault) String() string { panic(0) }

type FaultState struct {
	ID   int
	What string
	From time.Time
}

type GroupMember struct {
	ID         string
	Instance   string
	ClientID   string
	Host       string
	Subscribed []string
	Owns       map[string][]int32
}

type GroupState struct {
	ID           string
	Kind         string
	State        string
	Generation   int32
	ProtocolType string
	Protocol     string
	Leader       string
	Broker       int32
	Members      []GroupMember
	Offsets      map[TopicPartition]int64
	Pending      bool
}

func (GroupState) Owner(topic string, partition int32) (GroupMember, bool) { panic(0) }

type Network struct {
	hidden int
}

func (*Network) Bandwidth(a []End, b []End, bytesPerSec int) *Fault                     { panic(0) }
func (*Network) Cut(a []End, b []End) *Fault                                            { panic(0) }
func (*Network) Intercept(from []End, to []End, apiKey int16, do Action) *Fault         { panic(0) }
func (*Network) Latency(a []End, b []End, d time.Duration, jitter time.Duration) *Fault { panic(0) }
func (*Network) Loss(a []End, b []End, p float64) *Fault                                { panic(0) }
func (*Network) OneWay(from []End, to []End) *Fault                                     { panic(0) }

type Node struct {
	hidden []int
}

func (*Node) Disk() *Disk      { panic(0) }
func (*Node) ID() int32        { panic(0) }
func (*Node) Isolate() *Fault  { panic(0) }
func (*Node) Kill() error      { panic(0) }
func (*Node) Name() string     { panic(0) }
func (*Node) Pause()           { panic(0) }
func (*Node) PowerOff() error  { panic(0) }
func (*Node) Process() Process { panic(0) }
func (*Node) Resume()          { panic(0) }
func (*Node) Start() error     { panic(0) }

type NodeState struct {
	Name    string
	Process Process
	Failure string
	Offset  int64
}

type Option interface {
	apply()
}

type PartitionState struct {
	Topic           string
	Partition       int32
	Leader          int32
	LeaderEpoch     int32
	PartitionEpoch  int32
	Assigned        []int32
	ISR             []int32
	ELR             []int32
	LastKnownLeader int32
	Compacted       bool
	Recovering      bool
	MinISR          int
	HighWatermark   int64
	LowWatermark    int64
	MaximalISR      []int32
	Replicas        []ReplicaState
}

func (PartitionState) Replica(broker int32) (ReplicaState, bool) { panic(0) }

type Process string

func (Process) Up() bool { panic(0) }

type Quorum struct {
	hidden int
}

func (*Quorum) Active() *Node       { panic(0) }
func (*Quorum) Node(id int32) *Node { panic(0) }
func (*Quorum) Nodes() []*Node      { panic(0) }

type QuorumState struct {
	Active string
	Epoch  uint64
	Nodes  []NodeState
}

type Registration string

type ReplicaState struct {
	Broker       int32
	LogStart     int64
	LEO          int64
	HW           int64
	Leads        bool
	LeaderEpoch  int32
	EpochStarts  []EpochStart
	InSync       bool
	Eligible     bool
	KnownStart   int64
	KnownLEO     int64
	LastCaughtUp time.Time
}

type Snapshot struct {
	Time       time.Time
	Seq        uint64
	Offset     int64
	Partitions []PartitionState
	Brokers    []BrokerState
	Groups     []GroupState
	Quorum     QuorumState
	Faults     []FaultState
	hidden     []int
}

func (Snapshot) Broker(id int32) (BrokerState, bool)                            { panic(0) }
func (Snapshot) Group(id string) (GroupState, bool)                             { panic(0) }
func (Snapshot) Partition(topic string, partition int32) (PartitionState, bool) { panic(0) }

type TopicPartition struct {
	Topic     string
	Partition int32
}

func (TopicPartition) String() string { panic(0) }

type drop int

type hold int

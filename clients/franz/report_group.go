package franz

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// ReportGroup returns an option that makes one client report to the history of its group, under that name: its
// assignments, the records that its polls return, its automatic, manual and transactional commits, and its Close. A
// restarted program needs a new option, and may use the same name.
//
// The option only adds hooks, so it replaces no callback, logger or dialer. franz-go has no hooks for assignments and
// commits, so the cluster reports them for the client. That needs a history from brokertest's C.History. The cluster
// cannot see when the client stops working on a partition, so it takes an assignment to last until the next generation.
func ReportGroup(h *history.Group, name string) kgo.Opt {
	return kgo.WithHooks(&groupReporter{history: h, name: name})
}

// A groupReporter implements the kgo hooks of one member of a group.
type groupReporter struct {
	history *history.Group
	name    string
	member  atomic.Pointer[history.Member]
	joining atomic.Bool // the client has asked to join, so it is fully initialized
}

// OnNewClient implements [kgo.HookNewClient].
func (r *groupReporter) OnNewClient(cl *kgo.Client) {
	m := r.history.Join(r.name)
	r.member.Store(m)
	r.joining.Store(false)
	consumption.AddReporter(r.history, consumption.Reporter{Name: r.name, Member: m, MemberID: func() (id string) {
		if r.joining.Load() {
			id, _ = cl.GroupMetadata()
		}
		return id
	}})
}

// OnBrokerWrite implements [kgo.HookBrokerWrite].
func (r *groupReporter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.JoinGroup.Int16() || key == kmsg.ConsumerGroupHeartbeat.Int16() {
		r.joining.Store(true)
	}
}

// OnFetchRecordUnbuffered implements [kgo.HookFetchRecordUnbuffered].
func (r *groupReporter) OnFetchRecordUnbuffered(record *kgo.Record, polled bool) {
	if polled {
		r.member.Load().Delivered(record.Topic, record.Partition, record.Offset)
	}
}

// OnClientClosed implements [kgo.HookClientClosed].
func (r *groupReporter) OnClientClosed(*kgo.Client) { r.member.Load().Left() }

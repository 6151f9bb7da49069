// Package watcher looks at a failover as Kafka's operators did for ten years: through a ZooKeeper client.
//
// A broker is an ephemeral znode below /brokers/ids, and a partition's leader and ISR are the data of
// another znode. A watch fires once and says only that something has changed, so the client reads again,
// which also sets the next watch.
package watcher

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/examples/internal/story"
)

const (
	brokers = "/brokers/ids"
	state   = "/brokers/topics/" + story.Topic + "/partitions/0/state"
)

// Run tells the story on out.
func Run(ctx context.Context, out io.Writer, opts ...brokersim.Option) (story.Outcome, error) {
	c, err := brokersim.New(ctx, append(opts, brokersim.Topic(story.Topic, 1, 2), brokersim.ZooKeeper(0))...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs(), 10*time.Second)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	w := watcher{c: c, conn: conn, stage: story.NewStage(out), told: c.Snapshot().Seq}
	defer w.stage.Close()

	w.stage.Heading("a ZooKeeper client reads two znodes, and sets a watch on each")
	if err := errors.Join(w.readBrokers(), w.readState()); err != nil {
		return nil, err
	}
	leader := c.Leader(story.Topic, 0)
	w.stage.Heading("the leader dies: the coordinator decides, and the client is told")
	if err := w.follow(ctx, leader.Kill, brokersim.NewLeader(story.Topic, 0, leader.ID())); err != nil {
		return nil, err
	}
	w.stage.Heading("it returns, and follows")
	if err := w.follow(ctx, leader.Start, brokersim.FullISR()); err != nil {
		return nil, err
	}
	w.verdict.Decided = c.Partition(story.Topic, 0).Leader
	return w.verdict, nil
}

type watcher struct {
	c              *brokersim.Cluster
	conn           *zk.Conn
	stage          *story.Stage
	told           uint64 // the newest of the cluster's events that is on the stage
	brokers, state <-chan zk.Event
	verdict        Verdict
}

// follow does something, tells what the coordinator decides until a condition holds, and then what the
// client hears of it.
func (w *watcher) follow(ctx context.Context, do func() error, decided brokersim.Cond) error {
	w.stage.Zero()
	if err := do(); err != nil {
		return err
	}
	if err := w.c.Wait(ctx, decided); err != nil {
		return err
	}
	w.told = w.stage.Retell(ctx, w.c, w.told, event.BrokerKilled, event.BrokerFenced, event.LeaderElected, event.ISRShrunk,
		event.BrokerStarted, event.BrokerUnfenced, event.ISRGrown)
	return errors.Join(w.hear(ctx, w.brokers, w.readBrokers), w.hear(ctx, w.state, w.readState))
}

func (w *watcher) hear(ctx context.Context, watch <-chan zk.Event, read func() error) error {
	select {
	case e := <-watch:
		w.stage.Say("zk │ %v: %s", e.Type, e.Path)
		w.verdict.Fired++
		return errors.Join(e.Err, read())
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (w *watcher) readBrokers() (err error) {
	var ids []string
	if ids, _, w.brokers, err = w.conn.ChildrenW(brokers); err == nil {
		w.stage.Say("zk │ ls -w %s: %v", brokers, ids)
	}
	return err
}

func (w *watcher) readState() (err error) {
	var data []byte
	if data, _, w.state, err = w.conn.GetW(state); err != nil {
		return err
	}
	w.stage.Say("zk │ get -w %s", state)
	w.stage.Say("zk │   %s", data)
	return json.Unmarshal(data, &w.verdict.Seen)
}

// A Verdict says whether the client knows in the end whom the coordinator has elected.
type Verdict struct {
	Fired   int
	Seen    struct{ Leader int32 }
	Decided int32
}

// OK reports whether it does.
func (v Verdict) OK() bool { return v.Seen.Leader == v.Decided }

func (v Verdict) String() string {
	return fmt.Sprintf("verdict: watches=%d leader-seen=%d leader-decided=%d", v.Fired, v.Seen.Leader, v.Decided)
}

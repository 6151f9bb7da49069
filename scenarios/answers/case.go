package answers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// A Case is a question to a cluster.
type Case struct {
	Name  string
	Given []kmsg.Request // what comes before; each must succeed
	Ask   []kmsg.Request // what is compared
	Timed bool           // whether an answer comes at once is compared, too
}

// An awaited request stands among the given ones. It is repeated until its answer has these words.
type awaited struct {
	kmsg.Request
	words string
}

// asked lists requests of different types.
func asked(reqs ...kmsg.Request) []kmsg.Request { return reqs }

// A Subject is a file of cases.
type Subject struct {
	Name  string
	Cases []Case
}

// subjects returns every case in the order in which they are asked. The first ones are about what
// only a new cluster does.
func subjects() []Subject {
	return []Subject{
		{"groups", groups()}, {"offsets", offsets()}, {"topics", topics()}, {"produce", produce()}, {"fetch", fetch()}, {"admin", admin()},
		{"transactions", transactions()}, {"isolation", isolation()}, {"transaction_admin", transactionAdmin()},
	}
}

// Config is what brokers must be told, under Kafka's names, before they are asked.
var Config = []string{
	"group.initial.rebalance.delay.ms=0", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1",
	"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms=200",
}

// patience bounds a request. An answer that takes longer than prompt has waited for something.
const (
	patience = 10 * time.Second
	maxWait  = 3 * time.Second
	prompt   = 2 * time.Second
)

// Run asks every question of a new cluster and returns the answers by subject and case.
func Run(ctx context.Context, dial func(context.Context) (net.Conn, error)) (Answers, error) {
	a := asker{cl: wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: "answers"})}
	defer a.cl.Close()
	all := Answers{}
	for _, s := range subjects() {
		for _, c := range s.Cases {
			text, err := a.answer(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", s.Name, c.Name, err)
			}
			all[s.Name] = append(all[s.Name], Answer{c.Name, text})
		}
	}
	return all, nil
}

// An asker sends requests to a broker, one at a time.
type asker struct {
	cl       *wire.Client
	member   string // the id that the last JoinGroup was given
	producer int64  // and the last InitProducerID
}

func (a *asker) answer(ctx context.Context, c Case) (string, error) {
	for _, req := range c.Given {
		if err := a.prepare(ctx, req); err != nil {
			return "", err
		}
		if err := a.settle(ctx, req); err != nil {
			return "", err
		}
	}
	var text strings.Builder
	for _, req := range c.Ask {
		began := time.Now()
		resp, err := a.do(ctx, req)
		took := time.Since(began)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		fmt.Fprintf(&text, "%s v%d", kmsg.NameForKey(req.Key()), req.GetVersion())
		if c.Timed {
			text.WriteString(map[bool]string{true: ", at once", false: ", after a wait"}[took < prompt])
		}
		text.WriteString("\n")
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return "", fmt.Errorf("no answer within %v", patience)
		case err != nil:
			text.WriteString("  the connection is closed\n")
		default:
			text.WriteString(rendered(resp))
		}
		if err := a.settle(ctx, req); err != nil {
			return "", err
		}
	}
	return text.String(), nil
}

// do sends a request, with the latest ids where it says thisMember or thisProducer.
func (a *asker) do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	signAsProducer(reflect.ValueOf(req).Elem(), a.producer)
	resp, err := a.cl.Do(ctx, signed(req, a.member))
	if joined, ok := resp.(*kmsg.JoinGroupResponse); ok && joined.MemberID != "" {
		a.member = joined.MemberID
	}
	if given, ok := resp.(*kmsg.InitProducerIDResponse); ok && given.ErrorCode == 0 {
		a.producer = given.ProducerID
	}
	return resp, err
}

// prepare sends a request until the answer has no error: a broker needs a moment to learn of a
// topic that was created, or to find the group's coordinator.
func (a *asker) prepare(ctx context.Context, req kmsg.Request) error {
	words := ""
	if w, ok := req.(awaited); ok {
		req, words = w.Request, w.words
	}
	return a.repeat(ctx, req, func(resp kmsg.Response) bool { return strings.Contains(rendered(resp), words) })
}

// settle waits for the markers of a transaction that req may have ended. They are written after
// the answer, and would race with the next request.
func (a *asker) settle(ctx context.Context, req kmsg.Request) error {
	if key := kmsg.Key(req.Key()); key != kmsg.EndTxn && key != kmsg.InitProducerID {
		return nil
	}
	return a.repeat(ctx, listTransactions(".*", "PrepareCommit", "PrepareAbort"), func(resp kmsg.Response) bool {
		return len(resp.(*kmsg.ListTransactionsResponse).TransactionStates) == 0
	})
}

// repeat sends a request until the answer has no error and is good. It gives up at an error that
// will not pass.
func (a *asker) repeat(ctx context.Context, req kmsg.Request, good func(kmsg.Response) bool) error {
	for end := time.Now().Add(patience); ; {
		resp, err := a.do(ctx, req)
		if err != nil {
			return err
		}
		failed := kerr.ErrorForCode(firstError(resp))
		if failed == nil && good(resp) {
			return nil
		}
		if failed != nil && !kerr.IsRetriable(failed) || time.Now().After(end) {
			return fmt.Errorf("%s is answered:\n%s", kmsg.NameForKey(req.Key()), rendered(resp))
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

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

// patience bounds a request. An answer that takes longer than prompt has waited for something.
const (
	patience = 20 * time.Second
	maxWait  = 3 * time.Second
	prompt   = 2 * time.Second
)

// A Cluster has brokers 1, 2 and 3, with Config and Racks, and has not been used.
type Cluster struct {
	Dial func(ctx context.Context, broker int32) (net.Conn, error)
	Stop func(broker int32) error // shuts it down in order
}

// Run asks every question and returns the answers by subject and case. If a case cannot be asked it
// goes on with the next one, and returns the errors beside the answers.
func Run(ctx context.Context, cluster Cluster) (Answers, error) {
	a := asker{stop: cluster.Stop, brokers: map[int32]*wire.Client{}}
	for id := int32(1); int(id) <= len(Racks); id++ {
		dial := func(ctx context.Context) (net.Conn, error) { return cluster.Dial(ctx, id) }
		a.brokers[id] = wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: clientID})
		defer a.brokers[id].Close()
	}
	if _, err := a.answer(ctx, Case{Given: asked(
		awaited{askMetadata(false), "NodeID=2"}, awaited{askMetadata(false), "NodeID=3"},
		createTopics(placed(barrierTopic, on{1}), placed("__transaction_state", on{1}, "cleanup.policy=compact")),
	)}); err != nil {
		return nil, err
	}
	all, failed := Answers{}, []error{}
	for _, s := range subjects() {
		for _, c := range s.Cases {
			text, err := a.answer(ctx, c)
			if err != nil {
				failed = append(failed, fmt.Errorf("%s: %s: %w", s.Name, c.Name, err))
			}
			all[s.Name] = append(all[s.Name], Answer{c.Name, text})
		}
	}
	return all, errors.Join(failed...)
}

const clientID = "answers"

// An asker sends requests to a cluster, one at a time.
type asker struct {
	brokers  map[int32]*wire.Client // those that run
	stop     func(broker int32) error
	barriers int    // how many have been passed
	member   string // the id that the last JoinGroup was given
	producer int64  // and the last InitProducerID
}

func (a *asker) answer(ctx context.Context, c Case) (string, error) {
	if c.Stop != 0 {
		delete(a.brokers, c.Stop)
		if err := a.stop(c.Stop); err != nil {
			return "", err
		}
	}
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
		if broker, _ := addressee(req); broker != 1 {
			fmt.Fprintf(&text, " to broker %d", broker)
		}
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
			text.WriteString(rendered(resp, c.Vague...))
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
	broker, req := addressee(req)
	signAsProducer(reflect.ValueOf(req).Elem(), a.producer)
	resp, err := a.brokers[broker].Do(ctx, signed(req, a.member))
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
	return a.repeat(ctx, req, func(resp kmsg.Response) bool { return words == "" || strings.Contains(rendered(resp), words) })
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
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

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

// requestTimeout bounds each request, and maxWait is the MaxWaitMillis of fetches. A response that takes at least
// immediateLimit is recorded as "after a wait".
const (
	requestTimeout = 20 * time.Second
	maxWait        = 3 * time.Second
	immediateLimit = 2 * time.Second
)

// A Cluster is the cluster under test. It must be new, and have brokers 1, 2 and 3 configured with Config and Racks.
type Cluster struct {
	Dial func(ctx context.Context, broker int32) (net.Conn, error)
	Stop func(broker int32) error // performs a controlled shutdown
}

// Run runs every case and returns the responses by subject and case. If a case fails, Run continues with the next one,
// and returns the errors together with the responses.
func Run(ctx context.Context, cluster Cluster) (Answers, error) {
	a := runner{stop: cluster.Stop, brokers: map[int32]*wire.Client{}, epochs: map[string]int32{}}
	for id := int32(1); int(id) <= len(Racks); id++ {
		dial := func(ctx context.Context) (net.Conn, error) { return cluster.Dial(ctx, id) }
		a.brokers[id] = wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: clientID})
		defer a.brokers[id].Close()
	}
	if _, err := a.runCase(ctx, Case{Given: requests(
		awaited{askMetadata(false), "NodeID=2"}, awaited{askMetadata(false), "NodeID=3"},
		createTopics(topicOnReplicas(barrierTopic, on{1}), topicOnReplicas("__transaction_state", on{1}, "cleanup.policy=compact")),
	)}); err != nil {
		return nil, err
	}
	all, failed := Answers{}, []error{}
	for _, s := range subjects() {
		for _, c := range s.Cases {
			text, err := a.runCase(ctx, c)
			if err != nil {
				failed = append(failed, fmt.Errorf("%s: %s: %w", s.Name, c.Name, err))
			}
			all[s.Name] = append(all[s.Name], Answer{c.Name, text})
		}
	}
	return all, errors.Join(failed...)
}

const clientID = "answers"

// A runner sends the requests of the cases to a cluster, one at a time.
type runner struct {
	brokers  map[int32]*wire.Client // clients of the running brokers
	stop     func(broker int32) error
	barriers int              // number of barriers so far
	member   string           // the member id in the last JoinGroup response
	producer int64            // the producer id in the last InitProducerID response
	epochs   map[string]int32 // the last epoch of each member id
}

func (run *runner) runCase(ctx context.Context, c Case) (string, error) {
	if c.Stop != 0 {
		delete(run.brokers, c.Stop)
		if err := run.stop(c.Stop); err != nil {
			return "", err
		}
	}
	for _, req := range c.Given {
		if err := run.prepare(ctx, req); err != nil {
			return "", err
		}
		if err := run.settle(ctx, req); err != nil {
			return "", err
		}
	}
	if len(c.Given) > 0 {
		// No request shows that groups have been told of a changed topic. In virtual time they have after any pause.
		time.Sleep(10 * time.Millisecond)
	}
	var text strings.Builder
	for _, req := range c.Ask {
		began := time.Now()
		resp, err := run.do(ctx, req)
		took := time.Since(began)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		fmt.Fprintf(&text, "%s v%d", kmsg.NameForKey(req.Key()), req.GetVersion())
		if broker, _ := targetBroker(req); broker != 1 {
			fmt.Fprintf(&text, " to broker %d", broker)
		}
		if c.Timed {
			text.WriteString(map[bool]string{true: ", at once", false: ", after a wait"}[took < immediateLimit])
		}
		text.WriteString("\n")
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return "", fmt.Errorf("no answer within %v", requestTimeout)
		case err != nil:
			text.WriteString("  the connection is closed\n")
		default:
			text.WriteString(renderResponse(resp, c.Vague...))
		}
		if err := run.settle(ctx, req); err != nil {
			return "", err
		}
	}
	return text.String(), nil
}

// do sends a request, after replacing its placeholders with the latest ids and epochs.
func (run *runner) do(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if d, ok := req.(delayed); ok {
		select {
		case <-time.After(d.pause):
		case <-ctx.Done():
		}
		req = d.Request
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	broker, req := targetBroker(req)
	setProducerID(reflect.ValueOf(req).Elem(), run.producer)
	req, err := run.resolve(ctx, withMemberID(req, run.member))
	if err != nil {
		return nil, err
	}
	resp, err := run.brokers[broker].Do(ctx, req)
	run.noteEpoch(req, resp)
	if joined, ok := resp.(*kmsg.JoinGroupResponse); ok && joined.MemberID != "" {
		run.member = joined.MemberID
	}
	if given, ok := resp.(*kmsg.InitProducerIDResponse); ok && given.ErrorCode == 0 {
		run.producer = given.ProducerID
	}
	return resp, err
}

// prepare repeats a setup request until its response has no error, because a broker needs a moment to learn of a new
// topic or to find the group coordinator.
func (run *runner) prepare(ctx context.Context, req kmsg.Request) error {
	words := ""
	if w, ok := req.(awaited); ok {
		req, words = w.Request, w.words
	}
	return run.repeat(ctx, req, func(resp kmsg.Response) bool { return words == "" || strings.Contains(renderResponse(resp), words) })
}

// repeat sends a request until the response has no error and good accepts it. It gives up on an error that is not
// retriable, or after requestTimeout.
func (run *runner) repeat(ctx context.Context, req kmsg.Request, good func(kmsg.Response) bool) error {
	for end := time.Now().Add(requestTimeout); ; {
		resp, err := run.do(ctx, req)
		if err != nil {
			return err
		}
		failed := kerr.ErrorForCode(firstError(resp))
		if failed == nil && good(resp) {
			return nil
		}
		if failed != nil && !kerr.IsRetriable(failed) || time.Now().After(end) {
			return fmt.Errorf("%s is answered:\n%s", kmsg.NameForKey(req.Key()), renderResponse(resp))
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

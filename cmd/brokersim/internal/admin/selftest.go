package admin

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
)

// selfTestRecords is how many records the self-test writes before the kill, and again after it.
const selfTestRecords = 100

// SelfTest returns the subcommand that checks an installation from a client's side. It needs no shell, so that
// "helm test" can run it in the image.
func SelfTest() *cobra.Command {
	return withControlFlags(Env{}.subcommand("selftest", "Write records to a new topic, kill its leader, and read them all back", 0, 0, runSelfTest))
}

// A selfTest is one run of the subcommand. Each record's value is its number.
type selfTest struct {
	*call
	control control.Client
	topic   string
	killed  string // the broker that is still to be started again
	written int
}

func runSelfTest(c *call) (err error) {
	s := &selfTest{call: c, topic: "selftest-" + strings.ToLower(rand.Text()[:8])}
	if s.control, err = c.controlAPI(readWrite); err != nil {
		return err
	}
	if _, err := s.control.Info(c.ctx); err != nil {
		return err
	}
	if err := c.connect(readWrite); err != nil {
		return err
	}
	replicas := min(len(c.meta.Brokers), 3)
	created, err := c.admin.CreateTopic(c.ctx, 1, int16(replicas), map[string]*string{"min.insync.replicas": new("1")}, s.topic)
	if err != nil {
		return requestError("create "+s.topic, err, created.ErrMessage)
	}
	leader, err := s.failOver(replicas)
	if err := errors.Join(err, s.cleanUp()); err != nil {
		return err
	}
	return c.print(object{"written": s.written, "read": s.written, "killed": leader},
		fmt.Sprintf("ok: wrote %d records, killed their leader %s halfway, read all of them, and started it again\n", s.written, leader))
}

// failOver writes, kills the leader, writes again and reads. It returns the name of the broker that it has killed.
func (s *selfTest) failOver(replicas int) (leader string, _ error) {
	if err := s.write(); err != nil {
		return "", err
	}
	s.progress.setMessage("killing the leader")
	result, err := s.control.Do(s.ctx, "kill leader "+s.topic+"-0")
	if err != nil {
		return "", err
	}
	leader = strings.Join(result.Nodes, " ")
	s.killed = leader
	if replicas == 1 { // no other broker can take over
		if err := s.startKilled(s.ctx); err != nil {
			return "", err
		}
	}
	if err := s.write(); err != nil {
		return "", err
	}
	return leader, s.read()
}

// write produces the next records, and waits for their acknowledgements.
func (s *selfTest) write() error {
	s.restartTimeout()
	s.progress.setMessage("writing records")
	results := make(chan error, selfTestRecords)
	for i := range selfTestRecords {
		record := &kgo.Record{Topic: s.topic, Value: []byte(strconv.Itoa(s.written + i))}
		s.client.Produce(s.ctx, record, func(_ *kgo.Record, err error) { results <- err })
	}
	for range selfTestRecords {
		var err error
		select {
		case err = <-results:
		case <-s.ctx.Done(): // the client never fails a record that may have been written
			err = s.ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("write record %d: %w", s.written, err)
		}
		s.written++
	}
	return nil
}

// read returns an error unless the topic begins with the written records, once each and in order.
func (s *selfTest) read() error {
	s.restartTimeout()
	s.progress.setMessage("reading the records")
	s.client.AddConsumeTopics(s.topic)
	defer s.client.PurgeTopicsFromConsuming(s.topic)
	for next := 0; next < s.written; {
		fetches := s.client.PollFetches(s.ctx)
		if err := cmp.Or(s.ctx.Err(), fetches.Err()); err != nil {
			return fmt.Errorf("read %d of %d records: %w", next, s.written, err)
		}
		for _, r := range fetches.Records() {
			if string(r.Value) != strconv.Itoa(next) {
				return fmt.Errorf("offset %d holds %.40q instead of record %d", r.Offset, r.Value, next)
			}
			next++
		}
	}
	return nil
}

func (s *selfTest) startKilled(ctx context.Context) error {
	if s.killed == "" {
		return nil
	}
	for _, command := range []string{"start ", "wait unfenced "} {
		if _, err := s.control.Do(ctx, command+s.killed); err != nil {
			return fmt.Errorf("%s%s: %w", command, s.killed, err)
		}
	}
	s.killed = ""
	return nil
}

// cleanUp starts the killed broker and deletes the topic, also after a failure or an interrupt.
func (s *selfTest) cleanUp() error {
	s.progress.setMessage("cleaning up")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), s.timeout)
	defer cancel()
	started := s.startKilled(ctx)
	deleted, err := s.admin.DeleteTopic(ctx, s.topic)
	return errors.Join(started, requestError("delete "+s.topic, err, deleted.ErrMessage))
}

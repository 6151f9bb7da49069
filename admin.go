package brokersim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// firstAdminTimeout is how long sendAdminRequest waits for a broker's response in the first round. The timeout
// doubles after each round.
const firstAdminTimeout = 2 * time.Second

// sendAdminRequest sends req to one running broker after another, as a client would, until a broker returns success
// or a non-retriable error, or ctx ends. result extracts the error from a response. Its maybeApplied argument is
// true if an earlier attempt may already have taken effect.
func (c *Cluster) sendAdminRequest(ctx context.Context, what string, req kmsg.Request, result func(_ kmsg.Response, maybeApplied bool) error) error {
	maybeApplied := false
	for timeout := firstAdminTimeout; ; timeout = min(2*timeout, c.stepTimeout()) {
		err := errors.New("no broker is running")
		for _, b := range c.brokers() {
			if b.Process() != Running {
				continue
			}
			var resp kmsg.Response
			if resp, err = c.sendRequest(ctx, timeout, b.internalAddr(), req); err == nil {
				err = result(resp, maybeApplied)
			}
			if err == nil || errors.As(err, new(*kerr.Error)) && !kerr.IsRetriable(err) {
				return err
			}
			maybeApplied = true
		}
		select {
		case <-ctx.Done():
		case <-c.life.Done():
		case <-time.After(pollInterval):
			continue
		}
		if c.isClosing() {
			err = ErrClosed
		}
		return fmt.Errorf("%s: %w", what, err)
	}
}

// sendRequest sends a request to the broker at addr. The broker has timeout to respond, plus a second for the
// network.
func (c *Cluster) sendRequest(ctx context.Context, timeout time.Duration, addr string, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	if timed, ok := req.(kmsg.SetTimeoutRequest); ok {
		timed.SetTimeout(int32(min(timeout.Milliseconds(), math.MaxInt32)))
	}
	client := wire.NewClient(wire.ClientConfig{
		ClientID: "brokersim", OneAtATime: true,
		Dial: func(ctx context.Context) (net.Conn, error) { return c.clients.DialContext(ctx, "tcp", addr) },
	})
	defer client.Close()
	return client.Do(ctx, req)
}

// responseError converts the error code and message of a response to an error that wraps a *kerr.Error. It returns
// nil if the code is 0.
func responseError(what string, code int16, message *string) error {
	switch err := kerr.ErrorForCode(code); {
	case err == nil:
		return nil
	case message != nil:
		return fmt.Errorf("%s: %w: %s", what, err, *message)
	default:
		return fmt.Errorf("%s: %w", what, err)
	}
}

type feature struct {
	name  string
	level int
}

// Feature makes New finalize a level of one of Kafka's feature flags. A new cluster has the highest of each:
//   - "transaction.version": at 2, clients that support the transaction protocol of Kafka 4 (KIP-890) use it; at 1 or 0
//     all clients use the older protocol.
//   - "group.version": 1 allows group.protocol=consumer (KIP-848).
//   - "share.version": 1 allows share groups (KIP-932), and 2 their dead-letter topics.
//
// A cluster in a [DataDir] keeps its levels until it is given others.
func Feature(name string, level int) Option {
	return option(func(c *config) { c.features = append(c.features, feature{name, level}) })
}

func (c *config) checkFeatures() (errs []error) {
	for _, f := range c.features {
		if err := metadata.ValidateFeature(f.name, f.level); err != nil {
			errs = append(errs, fmt.Errorf("Feature(%q, %d): %w", f.name, f.level, err))
		}
	}
	return errs
}

// SetFeature upgrades or downgrades a [Feature], as kafka-features would, and returns once every
// running broker that is not fenced knows the level. A client learns of it with its next connection.
func (c *Cluster) SetFeature(ctx context.Context, name string, level int) error {
	if err := metadata.ValidateFeature(name, level); err != nil {
		return fmt.Errorf("set feature: %w", err)
	}
	update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name, MaxVersionLevel: int16(level), UpgradeType: metadata.Upgrade}
	if update.MaxVersionLevel < c.latestImage().FeatureLevel(name) {
		update.UpgradeType = metadata.SafeDowngrade
	}
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.FeatureUpdates = 2, append(req.FeatureUpdates, update)
	ctx, cancel := context.WithTimeout(ctx, c.stepTimeout())
	defer cancel()
	err := c.sendAdminRequest(ctx, "set feature", req, func(resp kmsg.Response, _ bool) error {
		r := resp.(*kmsg.UpdateFeaturesResponse)
		return responseError("set feature", r.ErrorCode, r.ErrorMessage)
	})
	if err != nil {
		return err
	}
	return c.Wait(ctx, metadataPropagated())
}

// Reassign starts a partition reassignment to these brokers, as a client would; the first is the preferred leader.
// It returns when the reassignment has begun: wait for [Reassigned] to see it end. New replicas copy the log and
// join the ISR before the old ones are removed. Without brokers, Reassign cancels the reassignment in progress. An
// error from a broker's response wraps a *kerr.Error.
func (c *Cluster) Reassign(topic string, partition int32, brokers ...int32) error {
	if err := metadata.ValidateTopicName(topic); err != nil {
		return fmt.Errorf("reassign: %w", err)
	}
	if len(brokers) == 0 {
		brokers = nil
	}
	err := c.reassign([]move{{TopicPartition{topic, partition}, brokers}})
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return fmt.Errorf("%w%s", err, c.Snapshot().partitionHint(topic))
	}
	return err
}

// Reassigned holds when the partition has no reassignment in progress and has a leader that serves clients. If
// brokers are given, they must be its replicas, in that order, which distinguishes a completed reassignment from a
// cancelled one.
func Reassigned(topic string, partition int32, brokers ...int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		if p.reassigning() {
			return false, fmt.Sprintf("the move of %s-%d to end: adding %v, removing %v, ISR %v", topic, partition, p.Adding, p.Removing, p.ISR)
		}
		if len(brokers) > 0 && !slices.Equal(p.Assigned, brokers) {
			return false, fmt.Sprintf("%s-%d to be on brokers %v: it is on %v and no reassignment is in progress", topic, partition, brokers, p.Assigned)
		}
		return hasLeader(p)
	}).withBrokerHint(brokers...)
}

func (p PartitionState) reassigning() bool { return len(p.Adding)+len(p.Removing) > 0 }

// target returns the replicas that the partition will have when its reassignment completes.
func (p PartitionState) target() []int32 {
	return slices.DeleteFunc(slices.Clone(p.Assigned), func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// A move is the reassignment of one partition. If to is nil, it cancels the reassignment in progress.
type move struct {
	TopicPartition
	to []int32
}

// reassign starts the moves with one request. They must be sorted by topic.
func (c *Cluster) reassign(moves []move) error {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for i, m := range moves {
		if i == 0 || moves[i-1].Topic != m.Topic {
			req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: m.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: m.Partition, Replicas: m.to})
	}
	ctx, cancel := context.WithTimeout(c.life, c.stepTimeout())
	defer cancel()
	var unknown error // UNKNOWN_TOPIC_OR_PARTITION is normally retriable, but from the coordinator it is final
	err := c.sendAdminRequest(ctx, "reassign", req, func(resp kmsg.Response, maybeApplied bool) error {
		err := reassignResult(resp.(*kmsg.AlterPartitionAssignmentsResponse), maybeApplied)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			unknown, err = err, nil
		}
		return err
	})
	return cmp.Or(err, unknown)
}

// reassignResult returns the first error in resp. It ignores NO_REASSIGNMENT_IN_PROGRESS if an earlier attempt may
// already have cancelled the reassignment.
func reassignResult(resp *kmsg.AlterPartitionAssignmentsResponse, maybeApplied bool) error {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 || maybeApplied && p.ErrorCode == kerr.NoReassignmentInProgress.Code {
				continue
			}
			return responseError(fmt.Sprintf("reassign %s-%d", t.Topic, p.Partition), p.ErrorCode, p.ErrorMessage)
		}
	}
	return responseError("reassign", resp.ErrorCode, resp.ErrorMessage)
}

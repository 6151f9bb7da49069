package broker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// metadataTopic is the name of the metadata log and metadataTopicID its reserved
// topic id.
const metadataTopic = "__cluster_metadata"

var metadataTopicID = metadata.UUID{15: 1}

// Limits on what a coordinator node may send.
const (
	metadataFetchBytes = 1 << 20
	maxSnapshotBytes   = 1 << 30
)

// A metadataFollower keeps the broker's image of the cluster up to date. It fetches __cluster_metadata by long poll
// from a coordinator node, the active one if possible, and applies the deltas in order. If it is far behind, it
// fetches a snapshot (a full image) first. It works on the goroutine that calls run.
type metadataFollower struct {
	self    int32
	cluster string
	channel *coordinatorChannel
	wait    time.Duration // the maximum wait of a long poll
	epoch   func() int64  // this broker's epoch
	logger  *slog.Logger

	images      *images
	next        *metadata.Image // the newest image that was read, perhaps not in images yet
	registered  <-chan struct{} // closed once epoch is known
	changed     func(metadataChange)
	onPublished func(*metadata.Image) // called after an image was published
	emptyPolls  int                   // consecutive polls that returned no entries
}

// A metadataChange is the step from one image to the next.
type metadataChange struct {
	before, after *metadata.Image
	deltas        []metadata.Delta // the deltas that lead from before to after
	fullImage     bool             // the deltas are unknown, so anything may differ
}

// losesTopics reports whether topics may have been deleted.
func (c metadataChange) losesTopics() bool {
	return c.fullImage || slices.ContainsFunc(c.deltas, func(d metadata.Delta) bool { _, gone := d.(metadata.TopicDeleted); return gone })
}

// run follows the metadata log until ctx ends, once the broker is registered.
func (f *metadataFollower) run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-f.registered:
	}
	tried := make([]bool, len(f.channel.nodes.addrs))
	for {
		node, _, ok := f.channel.nodes.next(tried, time.Now())
		if !ok {
			if err := f.channel.backOff(ctx); err != nil {
				return err
			}
			clear(tried)
			continue
		}
		if err := f.poll(ctx, node); err == nil {
			clear(tried)
		} else if ctx.Err() != nil {
			return context.Cause(ctx)
		} else if errors.Is(err, metadata.ErrInconsistentClusterID) {
			return err
		} else {
			f.logger.Debug("following the metadata log", "error", err)
			tried[node] = true
		}
	}
}

// After emptyPollLimit empty polls, a poll of the active node waits longPollFactor times as long. The poll need not
// detect an unresponsive node itself: the heartbeats do, and end the node's presumed term, which cancels the poll.
const emptyPollLimit, longPollFactor = 10, 20

// poll asks one node for the entries that come next, and applies them.
func (f *metadataFollower) poll(ctx context.Context, node int) error {
	active, term := f.channel.nodes.presumedActive()
	wait := f.wait
	if f.emptyPolls >= emptyPollLimit && node == active {
		wait *= longPollFactor
	}
	emptyPolls := f.emptyPolls
	f.emptyPolls = 0
	resp, err := f.channel.sendToNode(ctx, node, f.request(wait), f.channel.timeout+wait-f.wait, term)
	if err != nil {
		if term.Err() != nil && ctx.Err() == nil {
			return nil // another node may be active now, and is preferred
		}
		return err
	}
	p, err := onlyPartition(resp)
	if err != nil {
		return err
	}
	if p.SnapshotID.EndOffset >= 0 {
		im, err := f.snapshot(ctx, node, p.SnapshotID)
		if err != nil || im.Offset() <= f.next.Offset() {
			return err
		}
		f.advance(metadataChange{after: im, fullImage: true})
		return nil
	}
	if len(p.RecordBatches) == 0 {
		f.emptyPolls = emptyPolls + 1
	}
	return f.applyEntries(p)
}

func (f *metadataFollower) request(wait time.Duration) *kmsg.FetchRequest {
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset = f.next.Offset() + 1
	p.PartitionMaxBytes = metadataFetchBytes
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID = metadataTopic, metadataTopicID
	t.Partitions = append(t.Partitions, p)
	req := kmsg.NewPtrFetchRequest()
	req.Version = 17
	req.ClusterID = &f.cluster
	req.ReplicaState.ID, req.ReplicaState.Epoch = f.self, f.epoch()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(min(wait, time.Hour).Milliseconds()), 1, metadataFetchBytes
	req.SessionEpoch = -1 // no fetch session
	req.Topics = append(req.Topics, t)
	return req
}

func onlyPartition(resp kmsg.Response) (*kmsg.FetchResponseTopicPartition, error) {
	r, ok := resp.(*kmsg.FetchResponse)
	if !ok {
		return nil, fmt.Errorf("%w: unexpected response %T to a fetch", metadata.ErrUnknownServer, resp)
	}
	if err := wire.Err(r.ErrorCode); err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, fmt.Errorf("%w: not the one partition that was asked for", metadata.ErrUnknownServer)
	}
	p := &r.Topics[0].Partitions[0]
	return p, wire.Err(p.ErrorCode)
}

// applyEntries applies the entries of a response and publishes one image for all of them. Each entry is applied at
// its own offset, as on the coordinator nodes: the image records the offset of each group's last change, and
// DeleteGroups is a compare-and-set on it.
func (f *metadataFollower) applyEntries(p *kmsg.FetchResponseTopicPartition) error {
	var deltas []metadata.Delta
	im := f.next
	for e, err := range wire.ReadMetadataBatches(p.RecordBatches) {
		if err != nil {
			return fmt.Errorf("metadata log after offset %d: %w", im.Offset(), err)
		}
		if e.Offset <= im.Offset() {
			return fmt.Errorf("%w: metadata offset %d after %d", metadata.ErrCorruptMessage, e.Offset, im.Offset())
		}
		d, err := metadata.DecodeDeltas(e.Payload)
		if err != nil {
			return fmt.Errorf("metadata offset %d: %w", e.Offset, err)
		}
		deltas = append(deltas, d...)
		im = im.Apply(e.Offset, d)
	}
	if im == f.next && p.HighWatermark-1 > im.Offset() {
		// Not every metadata offset has an entry. An empty response means that there is no entry up to the high
		// watermark.
		im = im.Apply(p.HighWatermark-1, nil)
	}
	if im != f.next {
		f.advance(metadataChange{after: im, deltas: deltas})
	}
	return nil
}

// advance applies and publishes the next image. It does neither until the image contains this broker's own
// registration, because an older image may contain deleted topics with the same names as live logs on the disk.
func (f *metadataFollower) advance(c metadataChange) {
	f.next = c.after
	c.before = f.images.pending.Load()
	if c.before.Offset() == 0 {
		if c.after.Offset() < f.epoch() {
			return
		}
		c.fullImage = true
	}
	f.images.pending.Store(c.after)
	f.changed(c)
	f.images.publish(c.after)
	f.onPublished(c.after)
}

// snapshot fetches a full image from node, in chunks.
func (f *metadataFollower) snapshot(ctx context.Context, node int, id kmsg.FetchResponseTopicPartitionSnapshotID) (*metadata.Image, error) {
	var image []byte
	for size := int64(1); int64(len(image)) < size; {
		p, err := f.fetchSnapshotChunk(ctx, node, id, int64(len(image)))
		if err != nil {
			return nil, err
		}
		if p.Size > maxSnapshotBytes || len(p.Bytes) == 0 || p.Position != int64(len(image)) {
			return nil, fmt.Errorf("%w: a snapshot of %d bytes, %d of them at %d instead of %d",
				metadata.ErrUnknownServer, p.Size, len(p.Bytes), p.Position, len(image))
		}
		size = p.Size
		image = append(image, p.Bytes...)
	}
	im, err := metadata.DecodeImage(image)
	switch {
	case err != nil:
		return nil, fmt.Errorf("snapshot at metadata offset %d: %w", id.EndOffset, err)
	case im.ClusterID() != f.cluster:
		return nil, fmt.Errorf("%w: a snapshot of cluster %s", metadata.ErrInconsistentClusterID, im.ClusterID())
	}
	return im, nil
}

func (f *metadataFollower) fetchSnapshotChunk(ctx context.Context, node int, id kmsg.FetchResponseTopicPartitionSnapshotID, at int64) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	p := kmsg.NewFetchSnapshotRequestTopicPartition()
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch = id.EndOffset, id.Epoch
	p.CurrentLeaderEpoch = -1
	p.Position = at
	t := kmsg.NewFetchSnapshotRequestTopic()
	t.Topic = metadataTopic
	t.Partitions = append(t.Partitions, p)
	req := kmsg.NewPtrFetchSnapshotRequest()
	req.ClusterID = &f.cluster
	req.ReplicaID = f.self
	req.MaxBytes = metadataFetchBytes
	req.Topics = append(req.Topics, t)
	resp, err := f.channel.sendToNode(ctx, node, req, f.channel.timeout, context.Background())
	if err != nil {
		return nil, err
	}
	r, ok := resp.(*kmsg.FetchSnapshotResponse)
	if !ok {
		return nil, fmt.Errorf("%w: unexpected response %T to a snapshot fetch", metadata.ErrUnknownServer, resp)
	}
	if err := wire.Err(r.ErrorCode); err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, fmt.Errorf("%w: not the one partition that was asked for", metadata.ErrUnknownServer)
	}
	response := &r.Topics[0].Partitions[0]
	return response, wire.Err(response.ErrorCode)
}

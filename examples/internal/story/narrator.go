package story

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// A Narrator prints an example's output: headings, the example's own messages, and the
// cluster's events. Messages and events are prefixed with the time since the last Zero.
type Narrator struct {
	mu     sync.Mutex
	out    io.Writer
	format event.Narrator
	viewer trace.Tap // see Record

	catchUp func() // prints the events that Follow has not printed yet
	stop    context.CancelFunc
	wg      sync.WaitGroup
}

// NewNarrator returns a narrator that writes to out.
func NewNarrator(out io.Writer) *Narrator {
	return &Narrator{out: out, format: event.Narrator{Zero: time.Now()}, catchUp: func() {}}
}

// Follow starts to narrate the events of c from now on, in one goroutine that
// Close ends. Only events of the given kinds are printed, or all if none are given.
func (n *Narrator) Follow(c *brokersim.Cluster, kinds ...event.Kind) {
	ctx, cancel := context.WithCancel(context.Background())
	n.stop = cancel
	var narrating sync.Mutex
	var lastNarrated atomic.Uint64
	lastNarrated.Store(c.Snapshot().Seq)
	narrateUpTo := func(last uint64) {
		since := lastNarrated.Load()
		if since >= last {
			return
		}
		for e := range c.Events(ctx, since) {
			narrating.Lock()
			if e.Seq > lastNarrated.Load() {
				if len(kinds) == 0 || slices.Contains(kinds, e.Kind) {
					n.narrate(e)
				}
				lastNarrated.Store(e.Seq)
			}
			narrating.Unlock()
			if e.Seq >= last {
				return
			}
		}
	}
	n.catchUp = func() { narrateUpTo(c.Snapshot().Seq) }
	n.wg.Go(func() { narrateUpTo(math.MaxUint64) })
}

// Retell narrates c's events of the given kinds that come after the one numbered since, and returns the
// number of the newest event. It is for examples that narrate only some periods instead of calling Follow.
func (n *Narrator) Retell(ctx context.Context, c *brokersim.Cluster, since uint64, kinds ...event.Kind) (newest uint64) {
	if newest = c.Snapshot().Seq; newest == since {
		return newest
	}
	for e := range c.Events(ctx, since) {
		if slices.Contains(kinds, e.Kind) {
			n.narrate(e)
		}
		if e.Seq >= newest {
			break
		}
	}
	return newest
}

func (n *Narrator) narrate(e event.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if line := n.format.Line(e); line != "" {
		fmt.Fprintln(n.out, memberID.ReplaceAllString(line, "$1$2"))
	}
}

// memberID matches a member id as the cluster generates it: the client id or the instance id, followed by
// 22 random characters. The narration keeps only three of them, which is enough to distinguish processes.
var memberID = regexp.MustCompile(`(\w[\w-]*?-[\w-]{3})[\w-]{19}([^\w-]|$)`)

// Heading begins a section of the output. It first prints all pending events, so that they do not
// appear under a heading that did not cause them.
func (n *Narrator) Heading(format string, args ...any) {
	n.Chapter(fmt.Sprintf(format, args...), format, args...)
}

// Chapter is Heading with a short title, under which the viewer lists the section.
func (n *Narrator) Chapter(title, format string, args ...any) {
	n.catchUp()
	n.mu.Lock()
	defer n.mu.Unlock()
	fmt.Fprintf(n.out, "\n── %s\n", fmt.Sprintf(format, args...))
	n.viewer.Add(trace.Entry{Kind: trace.Chapter, Text: title, Detail: fmt.Sprintf(format, args...)})
	Ask(n.out, "what will we see?")
}

// Say prints a message that is not an event, with the time since Zero.
func (n *Narrator) Say(format string, args ...any) {
	n.Note(format, args...)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Said, Text: fmt.Sprintf(format, args...)})
}

// Note is Say for a message that the viewer leaves out, because one of its own steps says the same.
func (n *Narrator) Note(format string, args ...any) {
	n.catchUp()
	n.mu.Lock()
	defer n.mu.Unlock()
	fmt.Fprintln(n.out, n.format.Say(time.Now(), fmt.Sprintf(format, args...)))
}

// Quote prints the lines of a tool's output, like Say. The viewer shows them below a headline that says what they mean.
func (n *Narrator) Quote(headline string, lines ...string) {
	n.catchUp()
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, line := range lines {
		fmt.Fprintln(n.out, n.format.Say(time.Now(), line))
	}
	n.viewer.Add(trace.Entry{Kind: trace.Said, Text: headline, Detail: strings.Join(lines, " ")})
}

// Explain is Print for a sentence, which the viewer shows too.
func (n *Narrator) Explain(text string) {
	n.Print(text)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Said, Text: strings.TrimSpace(text)})
}

// Print writes lines as they are, such as a table. The viewer leaves them out.
func (n *Narrator) Print(text string) {
	n.catchUp()
	n.mu.Lock()
	defer n.mu.Unlock()
	fmt.Fprintln(n.out, text)
}

// Zero sets the narration's clock to zero.
func (n *Narrator) Zero() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.format.Zero = time.Now()
}

// Close prints the pending events and stops narrating.
func (n *Narrator) Close() {
	n.catchUp()
	if n.stop != nil {
		n.stop()
	}
	n.wg.Wait()
}

// Describe asks the cluster for the topic, as any client would, and shows it in
// the format of kafka-topics --describe.
func Describe(ctx context.Context, c *brokersim.Cluster) (string, error) {
	client, err := NewClient(c)
	if err != nil {
		return "", err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	topics, err := admin.ListTopics(ctx, Topic)
	if err = errors.Join(err, topics.Error()); err != nil {
		return "", fmt.Errorf("describing %s: %w", Topic, err)
	}
	configs, err := admin.DescribeTopicConfigs(ctx, Topic)
	if err != nil {
		return "", fmt.Errorf("describing the configs of %s: %w", Topic, err)
	}
	topic := topics[Topic]
	var b strings.Builder
	partitions := topic.Partitions.Sorted()
	fmt.Fprintf(&b, "Topic: %s\tTopicId: %s\tPartitionCount: %d\tReplicationFactor: %d\tConfigs: %s",
		Topic, base64.RawURLEncoding.EncodeToString(topic.ID[:]), len(partitions), topic.Partitions.NumReplicas(), topicOverrides(configs))
	for _, p := range partitions {
		fmt.Fprintf(&b, "\n  Topic: %s\tPartition: %d\tLeader: %d\tReplicas: %s\tIsr: %s",
			Topic, p.Partition, p.Leader, ids(p.Replicas), ids(p.ISR))
	}
	return b.String(), nil
}

// topicOverrides lists the configs that were set on the topic itself.
func topicOverrides(resources kadm.ResourceConfigs) string {
	var set []string
	for _, r := range resources {
		for _, c := range r.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				set = append(set, c.Key+"="+c.MaybeValue())
			}
		}
	}
	return strings.Join(set, ",")
}

func ids(ids []int32) string {
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(ids), " ", ","), "[]")
}

package patterns

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/metadata"
)

// A cluster is a Topics with the image that it follows.
type cluster struct {
	Topics
	image *metadata.Image
}

func newCluster() *cluster { return &cluster{image: metadata.NewImage("")} }

// toggle creates a topic, or deletes it if it exists.
func (c *cluster) toggle(name string) {
	offset := c.image.Offset() + 1
	var d metadata.Delta = metadata.TopicCreated{Topic: metadata.Topic{ID: metadata.UUID{1, byte(offset), byte(offset >> 8)}, Name: name}}
	if old := c.image.TopicByName(name); old != nil {
		d = metadata.TopicDeleted{ID: old.ID}
	}
	c.image = c.image.Apply(offset, []metadata.Delta{d})
}

func (c *cluster) follow() { c.Follow(c.image, c.image.Offset()) }

func TestTopics_MatchEachNameOnce(t *testing.T) {
	const topics, groups = 200, 10
	c := newCluster()
	for i := range topics {
		c.toggle(fmt.Sprint("orders-", i))
		for range groups {
			c.follow()
			require.Len(t, c.Matching(`orders-\d*0`), i/10+1)
		}
	}
	require.Equal(t, topics, c.matched)
}

func TestTopics_AgreeWithAFreshMatch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster()
		name := rapid.SampledFrom([]string{"a", "ab", "b", "ba", "c"})
		var kept, copied []string
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			before, position := c.image, c.Position()
			for _, name := range rapid.SliceOfN(name, 0, 4).Draw(t, "toggled") {
				c.toggle(name)
			}
			c.follow()
			changed, ok := c.ChangedSince(position)
			require.True(t, ok)
			for _, name := range []string{"a", "ab", "b", "ba", "c"} {
				require.Equal(t, before.TopicByName(name) != c.image.TopicByName(name), slices.Contains(changed, name), name)
			}
			prefix := name.Draw(t, "prefix")
			var want []string
			for topic := range c.image.Topics() {
				if strings.HasPrefix(topic.Name, prefix) {
					want = append(want, topic.Name)
				}
			}
			got := c.Matching(prefix + ".*")
			require.Equal(t, want, got)
			require.Equal(t, copied, kept, "an earlier result has changed")
			kept, copied = got, want
		}
	})
}

func TestTopics_MemoryIsBounded(t *testing.T) {
	c := newCluster()
	c.follow()
	require.Empty(t, c.Matching("orders"))
	c.toggle("orders")
	for range 4 * minChanges {
		c.toggle("other")
		c.follow()
	}
	require.LessOrEqual(t, len(c.changes), 2*minChanges+1)
	_, ok := c.ChangedSince(0)
	require.False(t, ok)
	require.Equal(t, []string{"orders"}, c.Matching("orders"), "the change that created it was dropped")

	const patterns = 60
	for i := range patterns {
		require.Equal(t, []string{"orders"}, c.Matching(fmt.Sprint("orders|", i, strings.Repeat("x{1000}", 9), strings.Repeat("y", 1900))))
	}
	require.Less(t, len(c.patterns), patterns)
}

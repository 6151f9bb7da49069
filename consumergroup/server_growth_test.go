package consumergroup

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// allocatedBy returns how many bytes f allocates.
func allocatedBy(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestUnrelatedTopic_CostsTheSameWhateverAGroupSubscribesTo(t *testing.T) {
	var names []string
	for i := range 500 {
		names = append(names, fmt.Sprintf("orders-%03d", i))
	}
	bytesPerTopic := func(topics []string, regex string) int {
		r := newRig(t)
		for _, name := range names {
			r.createTopic(name, 1)
		}
		a := r.newConsumer("a")
		a.Topics, a.Regex = topics, &regex
		r.settle(a)
		const created = 50
		return allocatedBy(func() {
			for i := range created {
				r.createTopic(fmt.Sprint("other-", i), 1)
			}
		}) / created
	}
	one := bytesPerTopic(names[:1], "")
	require.Less(t, bytesPerTopic(nil, "orders-.{3,100}"), 2*one, "by pattern")
	require.Less(t, bytesPerTopic(names, ""), 2*one, "by name")
}

func TestGroup_CatchesUpWithSeveralChangesOfTopics(t *testing.T) {
	r := newRig(t)
	r.createTopic("bills-1", 1)
	r.createTopic("bills-2", 1)
	a := r.newConsumer("a")
	a.Topics, a.Regex = []string{"later", "orders"}, new("bills-.*")
	r.settle(a)
	created := func(id byte, name string, partitions int) metadata.Delta {
		return metadata.TopicCreated{Topic: metadata.Topic{ID: metadata.UUID{2, id}, Name: name, Partitions: make([]metadata.Partition, partitions)}}
	}
	for _, d := range []metadata.Delta{
		metadata.TopicDeleted{ID: r.image.TopicByName("bills-1").ID}, metadata.TopicDeleted{ID: r.image.TopicByName("bills-2").ID},
		created(1, "bills-2", 2), created(2, "bills-0", 1), created(3, "other", 1),
	} {
		r.image = r.image.Apply(r.image.Offset()+1, []metadata.Delta{d})
	}
	r.settle(a)
	require.Equal(t, map[string][]int32{"bills-0": {0}, "bills-2": {0, 1}, "orders": {0, 1, 2, 3}}, ByName(a.owns))

	r.createTopic("later", 1)
	r.settle(a)
	require.Contains(t, ByName(a.owns), "later")
}

package assignor

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// drawGroup draws topics and members, which subscribe to all topics if alike is set.
func drawGroup(t *rapid.T, alike bool) (partitions []int32, members []Member) {
	partitions = rapid.SliceOfN(rapid.Int32Range(1, 9), 1, 4).Draw(t, "partitions")
	for range rapid.IntRange(1, 12).Draw(t, "members") {
		var m Member
		for topic := range partitions {
			if alike || rapid.Bool().Draw(t, "subscribes") {
				m.Topics = append(m.Topics, topic)
			}
		}
		members = append(members, m)
	}
	return partitions, members
}

// assign runs an assignor, checks that members get only what they subscribe to, and stores the targets in them. It
// returns the holders of each partition.
func assign(t *rapid.T, f Func, partitions []int32, members []Member) map[Partition][]int {
	holders := map[Partition][]int{}
	for i, target := range f(partitions, members) {
		require.True(t, slices.IsSortedFunc(target, Partition.compare))
		for _, p := range target {
			require.True(t, members[i].subscribes(p.Topic))
			require.NotContains(t, holders[p], i)
			holders[p] = append(holders[p], i)
		}
		members[i].Target = target
	}
	subscribed := 0
	for topic, readers := range subscribers(len(partitions), members) {
		if len(readers) > 0 {
			subscribed += int(partitions[topic])
		}
	}
	require.Len(t, holders, subscribed, "every subscribed partition is assigned")
	return holders
}

func checkBothUniform(t *testing.T, property func(*rapid.T, Func)) {
	for name, f := range map[string]Func{"default": Uniform, "Kafka": KafkaUniform} {
		t.Run(name, func(t *testing.T) { rapid.Check(t, func(t *rapid.T) { property(t, f) }) })
	}
}

func TestKafkaUniform_ChoosesKafkasPartitions(t *testing.T) {
	both, second := Member{Topics: []int{0, 1}}, Member{Topics: []int{1}}
	require.Equal(t, [][]Partition{{{0, 0}, {0, 1}}, {{1, 0}, {1, 1}}}, KafkaUniform([]int32{2, 2}, []Member{both, both}))
	require.Equal(t, [][]Partition{{{0, 0}}, {{0, 1}, {1, 0}}}, KafkaUniform([]int32{2, 1}, []Member{both, both}), "the last member gets the spare partition")
	require.Equal(t, [][]Partition{{{0, 0}, {1, 0}, {1, 2}}, {{1, 1}, {1, 3}}}, KafkaUniform([]int32{1, 4}, []Member{both, second}), "the larger topic comes first")
}

func TestUniform_IsBalancedAndStable(t *testing.T) {
	checkBothUniform(t, func(t *rapid.T, f Func) {
		partitions, members := drawGroup(t, rapid.Bool().Draw(t, "alike"))
		for n := range members { // the members join one by one
			group := members[:n+1]
			holders := assign(t, f, partitions, group)
			for p, of := range holders {
				require.Len(t, of, 1)
				for _, other := range group {
					require.False(t, other.subscribes(p.Topic) && len(other.Target)+2 <= len(group[of[0]].Target))
				}
			}
			require.Equal(t, holders, assign(t, f, partitions, group))
		}
	})
}

func TestUniform_MovesOnlyWhatItMust(t *testing.T) {
	checkBothUniform(t, func(t *rapid.T, f Func) {
		partitions, members := drawGroup(t, true)
		before := assign(t, f, partitions, members)
		joined := append(slices.Clone(members), Member{Topics: members[0].Topics})
		for p, of := range assign(t, f, partitions, joined) {
			require.Contains(t, []int{before[p][0], len(members)}, of[0], "a partition moves only to the new member")
		}
		require.Len(t, joined[len(members)].Target, len(before)/len(joined))
		for p, of := range assign(t, f, partitions, members[:max(1, len(members)-1)]) {
			require.Contains(t, []int{of[0], len(members) - 1}, before[p][0], "a partition moves only from the member that left")
		}
	})
}

func TestRange_KeepsEqualNumbersTogether(t *testing.T) {
	both := Member{Topics: []int{0, 1}}
	require.Equal(t, [][]Partition{
		{{0, 0}, {0, 1}, {1, 0}, {1, 1}}, {{0, 2}, {1, 2}}, {{0, 3}, {1, 3}},
	}, Range([]int32{4, 4}, []Member{both, both, both}))
	rapid.Check(t, func(t *rapid.T) {
		partitions, members := drawGroup(t, false)
		for _, of := range assign(t, Range, partitions, members) {
			require.Len(t, of, 1)
		}
	})
}

func TestSimple_LeavesNoMemberIdle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		alike := rapid.Bool().Draw(t, "alike")
		partitions, members := drawGroup(t, alike)
		for n := range members {
			group := members[:n+1]
			holders := assign(t, Simple, partitions, group)
			for _, m := range group {
				require.Equal(t, len(m.Topics) > 0, len(m.Target) > 0)
			}
			for _, of := range holders {
				require.True(t, !alike || len(of) <= (n+len(holders))/len(holders))
			}
		}
	})
}

package assignor

import (
	"cmp"
	"slices"
)

// KafkaUniform is as even as Uniform, but chooses the partitions that Kafka's uniform assignor chooses. Where Kafka
// follows the order of a hash map, it follows the order of the members and of the topics.
func KafkaUniform(partitions []int32, members []Member) [][]Partition {
	if len(members) == 0 {
		return nil
	}
	if subscribeAlike(members) {
		return sorted(fillInTurn(partitions, members))
	}
	return spreadByTopic(partitions, members)
}

// fillInTurn gives each member its whole quota before the next member gets anything. So a member tends to get whole
// topics, and not the same partition numbers of several topics.
func fillInTurn(partitions []int32, members []Member) [][]Partition {
	var free []Partition
	owners, total := previousOwners(partitions, members), 0
	for _, topic := range members[0].Topics {
		total += len(owners[topic])
		for number, owner := range owners[topic] {
			if owner == noOwner {
				free = append(free, Partition{topic, int32(number)})
			}
		}
	}
	targets, quotas := targetsOf(owners, len(members)), make([]int, len(members))
	spare := total % len(members)
	for i, target := range targets {
		// A spare partition goes to a member that has it already, or else to one of the last members.
		if quotas[i] = total / len(members); spare > 0 && (len(target) > quotas[i] || len(members)-i <= spare) {
			quotas[i]++
			spare--
		}
		kept := min(quotas[i], len(target))
		targets[i], free = target[:kept], append(free, target[kept:]...)
	}
	for i, quota := range quotas {
		missing := quota - len(targets[i])
		targets[i], free = append(targets[i], free[:missing]...), free[missing:]
	}
	return targets
}

// maxBalanceRounds is how often Kafka goes through all topics at most.
const maxBalanceRounds = 16

// spreadByTopic assigns to members with different subscriptions. It begins with the topics that have the most partitions
// for each subscriber.
func spreadByTopic(partitions []int32, members []Member) [][]Partition {
	s := spread{owners: previousOwners(partitions, members), readers: subscribers(len(partitions), members), loads: make([]int, len(members))}
	for i, target := range targetsOf(s.owners, len(members)) {
		s.loads[i] = len(target)
	}
	var topics []int
	for topic, readers := range s.readers {
		if len(readers) > 0 {
			topics = append(topics, topic)
		}
	}
	slices.SortStableFunc(topics, func(a, b int) int {
		x, y := len(s.readers[a]), len(s.readers[b])
		return cmp.Or(int(partitions[b])*x-int(partitions[a])*y, x-y)
	})
	for _, topic := range topics {
		readers := s.readersByLoad(topic)
		for number, owner := range s.owners[topic] {
			if owner == noOwner {
				s.give(topic, number, slices.MinFunc(readers, s.compareLoads))
			}
		}
	}
	for round, moved := 0, true; moved && round < maxBalanceRounds; round++ {
		moved = false
		for _, topic := range topics {
			moved = s.balance(topic) || moved
		}
	}
	return targetsOf(s.owners, len(members))
}

// A spread is an assignment while spreadByTopic builds it.
type spread struct {
	owners  [][]int // by topic and partition number
	readers [][]int // by topic
	loads   []int   // by member
}

func (s *spread) compareLoads(a, b int) int { return s.loads[a] - s.loads[b] }

func (s *spread) readersByLoad(topic int) []int {
	return slices.SortedStableFunc(slices.Values(s.readers[topic]), s.compareLoads)
}

func (s *spread) give(topic, number, to int) {
	if from := s.owners[topic][number]; from != noOwner {
		s.loads[from]--
	}
	s.owners[topic][number] = to
	s.loads[to]++
}

// balance moves the highest partitions of a topic from its most loaded owners to its least loaded subscribers, while their
// loads differ by more than one. It reports whether it moved any.
func (s *spread) balance(topic int) (moved bool) {
	readers, numbers := s.readersByLoad(topic), map[int][]int{}
	for number, owner := range s.owners[topic] {
		numbers[owner] = append(numbers[owner], number)
	}
	for {
		from, to := noOwner, slices.MinFunc(readers, s.compareLoads)
		for _, member := range readers {
			if len(numbers[member]) > 0 && (from == noOwner || s.loads[member] >= s.loads[from]) {
				from = member
			}
		}
		if from == noOwner || s.loads[from] <= s.loads[to]+1 {
			return moved
		}
		last := len(numbers[from]) - 1
		s.give(topic, numbers[from][last], to)
		numbers[from], moved = numbers[from][:last], true
	}
}

const noOwner = -1

// previousOwners returns, by topic and partition number, the member that has the partition and still subscribes to it.
func previousOwners(partitions []int32, members []Member) [][]int {
	owners := make([][]int, len(partitions))
	for topic, n := range partitions {
		owners[topic] = slices.Repeat([]int{noOwner}, int(n))
	}
	for i, m := range members {
		for _, p := range m.Target {
			if m.subscribes(p.Topic) {
				owners[p.Topic][p.Number] = i
			}
		}
	}
	return owners
}

// targetsOf returns the sorted partitions of each member.
func targetsOf(owners [][]int, members int) [][]Partition {
	targets := make([][]Partition, members)
	for topic := range owners {
		for number, owner := range owners[topic] {
			if owner != noOwner {
				targets[owner] = append(targets[owner], Partition{topic, int32(number)})
			}
		}
	}
	return targets
}

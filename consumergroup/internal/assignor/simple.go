package assignor

import "slices"

// Simple assigns for a share group. If there are more members than partitions, every partition gets several members,
// so that none is idle. Members with different subscriptions are assigned topic by topic.
func Simple(partitions []int32, members []Member) [][]Partition {
	if len(members) == 0 {
		return nil
	}
	if subscribeAlike(members) {
		return share(partitions, members)
	}
	targets := make([][]Partition, len(members))
	for topic, readers := range subscribers(len(partitions), members) {
		ofTopic := make([]Member, len(readers)) // as if the topic were the only one
		for i, member := range readers {
			ofTopic[i].Topics = []int{0}
			for _, p := range members[member].Target {
				if p.Topic == topic {
					ofTopic[i].Target = append(ofTopic[i].Target, Partition{0, p.Number})
				}
			}
		}
		for i, target := range Simple(partitions[topic:topic+1], ofTopic) {
			for _, p := range target {
				targets[readers[i]] = append(targets[readers[i]], Partition{topic, p.Number})
			}
		}
	}
	return targets
}

// share assigns to members that all have the same subscription.
func share(partitions []int32, members []Member) [][]Partition {
	var all []Partition
	for _, topic := range members[0].Topics {
		for number := range partitions[topic] {
			all = append(all, Partition{topic, number})
		}
	}
	if len(all) == 0 || len(members) <= len(all) {
		return Uniform(partitions, members)
	}
	// Each partition has room for the same number of members. Every member gets one partition, and some a second.
	room, targets := make(map[Partition]int, len(all)), make([][]Partition, len(members))
	for _, p := range all {
		room[p] = (len(members) + len(all) - 1) / len(all)
	}
	fill := func(member, size int, from []Partition) {
		if len(targets[member]) >= size {
			return
		}
		best := -1
		for i, p := range from {
			if room[p] > 0 && !slices.Contains(targets[member], p) && (best < 0 || room[p] > room[from[best]]) {
				best = i
			}
		}
		if best >= 0 {
			room[from[best]]--
			targets[member] = append(targets[member], from[best])
		}
	}
	for size := 1; size <= 2; size++ {
		for i, m := range members {
			fill(i, size, m.Target)
		}
		for i := range members {
			fill(i, size, all)
		}
	}
	return sorted(targets)
}

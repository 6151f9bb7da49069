package brokersim

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func healthySnapshot() Snapshot {
	return Snapshot{
		Brokers: []BrokerState{
			{ID: 1, Process: Running, Registration: Unfenced}, {ID: 2, Process: Running, Registration: Unfenced},
		},
		Partitions: []PartitionState{{
			Topic: "orders", Leader: 1, LeaderEpoch: 3, Assigned: []int32{2, 1}, ISR: []int32{1, 2}, HighWatermark: 10,
			Replicas: []ReplicaState{{Broker: 2, LEO: 10, HW: 9, LeaderEpoch: 3}, {Broker: 1, LEO: 12, HW: 10, Leads: true, LeaderEpoch: 3}},
		}},
		Quorum: QuorumState{Active: "coordinator-1"},
	}
}

func TestConditions(t *testing.T) {
	for name, c := range map[string]struct {
		cond   Cond
		change func(*Snapshot)
		why    string // "": it holds
	}{
		"full":             {cond: FullISR()},
		"not full":         {FullISR(), func(s *Snapshot) { s.Partitions[0].ISR = []int32{1} }, "a full ISR of orders-0: it is [1] of [2 1]"},
		"full, leaderless": {FullISR(), func(s *Snapshot) { s.Partitions[0].Leader = -1 }, "a leader of orders-0: it has none"},
		"full, fenced":     {FullISR(), func(s *Snapshot) { s.Brokers[1].Registration = Fenced }, "broker 2 to be unfenced: it is fenced"},
		"full, killed":     {FullISR(), func(s *Snapshot) { s.Brokers[1].Process = Killed }, "broker 2 to be unfenced: its process is killed"},
		"full, failed": {FullISR(), func(s *Snapshot) { s.Brokers[1].Process, s.Brokers[1].Failure = Failed, "its disk is full" },
			"broker 2 to be unfenced: its process is failed: its disk is full"},
		"ISR in any order":            {cond: ISR("orders", 0, 2, 1)},
		"another ISR":                 {cond: ISR("orders", 0, 1), why: "ISR [1] of orders-0: it is [1 2]"},
		"in ISR":                      {cond: InISR("orders", 0, 2)},
		"still in ISR":                {cond: NotInISR("orders", 0, 2), why: "broker 2 to leave the ISR of orders-0: it is [1 2]"},
		"not in ISR":                  {cond: NotInISR("orders", 0, 3)},
		"not yet in ISR":              {cond: InISR("orders", 0, 3), why: "broker 3 to join the ISR of orders-0: it is [1 2]; there is no broker 3, only [1 2]"},
		"new leader":                  {cond: NewLeader("orders", 0, 2)},
		"old leader":                  {cond: NewLeader("orders", 0, 1), why: "a leader of orders-0 other than broker 1"},
		"elected but not leading yet": {NewLeader("orders", 0, 2), func(s *Snapshot) { s.Partitions[0].LeaderEpoch = 4 }, "broker 1 to start leading orders-0 in epoch 4"},
		"led by":                      {cond: LedBy("orders", 0, 1)},
		"led by another":              {cond: LedBy("orders", 0, 2), why: "broker 2 to lead orders-0: broker 1 does"},
		"has leader":                  {cond: HasLeader("orders", 0)},
		"no leader":                   {NoLeader("orders", 0), func(s *Snapshot) { s.Partitions[0].Leader = -1 }, ""},
		"a leader":                    {cond: NoLeader("orders", 0), why: "orders-0 to lose its leader: broker 1 leads"},
		"replicated":                  {cond: Replicated("orders", 0, 10)},
		"not replicated":              {cond: Replicated("orders", 0, 11), why: "orders-0 up to offset 11 on broker 2: its log ends at 10"},
		"replica down":                {Replicated("orders", 0, 1), func(s *Snapshot) { s.Partitions[0].Replicas = nil }, "orders-0 up to offset 1 on broker 2: no replica runs there"},
		"committed":                   {cond: Committed("orders", 0, 10)},
		"committed, leaderless": {Committed("orders", 0, 2), func(s *Snapshot) { s.Partitions[0].Leader, s.Partitions[0].HighWatermark = -1, -1 },
			"the high watermark of orders-0 to reach 2: the partition has no leader"},
		"last stable, leader down": {LastStable("orders", 0, 2), func(s *Snapshot) { s.Partitions[0].LastStable = -1 },
			"the last stable offset of orders-0 to reach 2: the partition has no running leader, although broker 1 is elected"},
		"not committed":                   {cond: Committed("orders", 0, 11), why: "the high watermark of orders-0 to reach 11: it is 10"},
		"registered":                      {cond: Registered(1, Unfenced)},
		"no such broker":                  {cond: Registered(9, Fenced), why: "broker 9 to be fenced: there is no broker 9, only [1 2]"},
		"active":                          {cond: ActiveCoordinator()},
		"not active":                      {ActiveCoordinator(), func(s *Snapshot) { s.Quorum.Active = "" }, "an active coordinator"},
		"no such topic":                   {cond: HasLeader("bills", 0), why: "bills-0 to exist"},
		"no such partition":               {cond: HasLeader("orders", 1), why: "orders-1 to exist: the last partition is orders-0"},
		"all":                             {cond: All(FullISR(), HasLeader("orders", 0))},
		"one of several conditions fails": {cond: All(FullISR(), HasLeader("bills", 0)), why: "bills-0 to exist"},
		"any":                             {cond: Any(HasLeader("bills", 0), FullISR())},
		"none":                            {cond: Any(HasLeader("bills", 0), NoLeader("orders", 0)), why: "bills-0 to exist, or orders-0 to lose its leader: broker 1 leads"},
		"not":                             {cond: Not(FullISR(), "trouble"), why: "trouble"},
		"metadata not applied":            {metadataPropagated(), func(s *Snapshot) { s.Offset = 7; s.Brokers[0].Offset = 7 }, "broker 2 to apply metadata offset 7: it is at 0"},
		"killed broker is ignored":        {metadataPropagated(), func(s *Snapshot) { s.Brokers[1].Process = Killed; s.Brokers[0].Offset = 7; s.Offset = 7 }, ""},
		"led":                             {cond: topicHasLeaders("orders")},
		"topic without leaders":           {cond: topicHasLeaders("bills"), why: `topic "bills" to exist`},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthySnapshot()
			if c.change != nil {
				c.change(&s)
			}
			ok, why := c.cond(s)
			require.Equal(t, c.why == "", ok, why)
			if !ok {
				require.Equal(t, c.why, why)
			}
		})
	}
}

func TestSnapshotLooksUp(t *testing.T) {
	s := healthySnapshot()
	p, ok := s.Partition("orders", 0)
	require.True(t, ok)
	r, ok := p.Replica(2)
	require.True(t, ok)
	require.Equal(t, int64(10), r.LEO)
	_, ok = p.Replica(7)
	require.False(t, ok)
	_, ok = s.Broker(7)
	require.False(t, ok)
}

// snapshotWithGroups returns a snapshot with a group of two members that share three partitions, and two empty
// groups.
func snapshotWithGroups() Snapshot {
	s := healthySnapshot()
	second, third := s.Partitions[0], s.Partitions[0]
	second.Partition, third.Partition = 1, 2
	offsets := s.Partitions[0]
	offsets.Topic = metadata.OffsetsTopic
	s.Partitions = []PartitionState{offsets, s.Partitions[0], second, third}
	s.offsetsServed = []bool{true}
	s.Groups = []GroupState{
		{
			ID: "billing", Kind: "classic", State: "Stable", Generation: 4, ProtocolType: "consumer", Protocol: "range", Leader: "a-1", Broker: 1,
			Members: []GroupMember{
				{ID: "a-1", ClientID: "a", Host: "/127.0.0.1", Subscribed: []string{"orders"}, Owns: map[string][]int32{"orders": {0, 2}}},
				{ID: "b-1", ClientID: "b", Instance: "b", Host: "/127.0.0.1", Subscribed: []string{"orders"}, Owns: map[string][]int32{"orders": {1}}},
			},
			Offsets: map[TopicPartition]int64{{"orders", 0}: 7},
		},
		{ID: "lost", State: "Empty", Broker: -1},
		{ID: "simple", State: "Empty", Broker: 1, Offsets: map[TopicPartition]int64{{"orders", 1}: 3}},
	}
	return s
}

func TestGroupConditions(t *testing.T) {
	for name, c := range map[string]struct {
		cond   Cond
		change func(*Snapshot)
		why    string // "": it holds
	}{
		"stable":                            {cond: GroupStable("billing", 2)},
		"too few members":                   {cond: GroupStable("billing", 3), why: "group billing to be Stable with 3 members: it is Stable with 2"},
		"rebalancing":                       {GroupStable("billing", 2), func(s *Snapshot) { s.Groups[0].State = "PreparingRebalance" }, "group billing to be Stable with 2 members: it is PreparingRebalance with 2"},
		"stable with an unowned partition":  {GroupStable("billing", 2), func(s *Snapshot) { s.Groups[0].Members[1].Owns = nil }, "a member of group billing to own orders-1: it is unassigned in generation 4"},
		"members that are not consumers":    {GroupStable("billing", 2), func(s *Snapshot) { s.Groups[0].Members = []GroupMember{{ID: "x"}, {ID: "y"}} }, ""},
		"no such group":                     {cond: GroupStable("bills", 1), why: `group bills to exist; the cluster has only "billing", "lost", "simple"`},
		"empty":                             {cond: GroupEmpty("simple")},
		"not empty":                         {cond: GroupEmpty("billing"), why: "group billing to be Empty: it is Stable with 2 members"},
		"gone":                              {cond: GroupGone("bills")},
		"not gone":                          {cond: GroupGone("simple"), why: "group simple to be gone: it is Empty with 1 offset"},
		"group gone, offsets still loading": {GroupGone("bills"), func(s *Snapshot) { s.offsetsServed[0] = false }, "the group coordinator of bills to load its offsets"},
		"no offsets topic":                  {GroupGone("bills"), func(s *Snapshot) { s.Partitions, s.offsetsServed = s.Partitions[1:], nil }, ""},
		"generation":                        {cond: GroupGeneration("billing", 4)},
		"earlier generation":                {cond: GroupGeneration("billing", 5), why: "generation 5 of group billing: it is in 4"},
		"served":                            {cond: GroupServed("simple")},
		"not served":                        {cond: GroupServed("lost"), why: "a group coordinator to serve group lost: FindCoordinator returns -1"},
		"owned":                             {cond: OwnedBy("billing", "orders", 2, "a")},
		"owned by another":                  {cond: OwnedBy("billing", "orders", 2, "b"), why: `"b" to own orders-2 in group billing: "a" does`},
		"owned by nobody":                   {cond: OwnedBy("billing", "orders", 9, "b"), why: `"b" to own orders-9 in group billing: it is unassigned`},
		"committed":                         {cond: CommittedOffset("billing", "orders", 0, 7)},
		"committed offset too low":          {cond: CommittedOffset("billing", "orders", 0, 8), why: "group billing to commit offset 8 of orders-0: it is at 7"},
		"committed nothing":                 {cond: CommittedOffset("billing", "orders", 1, 1), why: "group billing to commit offset 1 of orders-1: it has committed nothing there"},
		"not replicated":                    {CommittedOffset("billing", "orders", 0, 7), func(s *Snapshot) { s.Groups[0].Pending = true }, "the in-sync replicas of __consumer_offsets to replicate the newest commit of group billing"},
		"offsets not loaded":                {cond: CommittedOffset("lost", "orders", 0, 8), why: "a group coordinator to serve group lost: FindCoordinator returns -1"},
	} {
		t.Run(name, func(t *testing.T) {
			s := snapshotWithGroups()
			if c.change != nil {
				c.change(&s)
			}
			ok, why := c.cond(s)
			require.Equal(t, c.why == "", ok, why)
			if !ok {
				require.Equal(t, c.why, why)
			}
		})
	}
}

func TestGroupMember_ClientName(t *testing.T) {
	for want, m := range map[string]GroupMember{
		"static": {ID: "kgo-1", Instance: "static", ClientID: "kgo", Host: "/client-ann"},
		"ann":    {ID: "kgo-1", ClientID: "kgo", Host: "/client-ann"},
		"kgo":    {ID: "kgo-1", ClientID: "kgo", Host: "/127.0.0.1"},
		"-1":     {ID: "-1", Host: "/clients"},
	} {
		require.Equal(t, want, m.clientName())
	}
}

func TestDumpOfGroups(t *testing.T) {
	s := snapshotWithGroups()
	s.Partitions[2].HighWatermark = -1
	var b strings.Builder
	require.Len(t, summarizeInternalTopics(&b, s.Partitions), 3)
	dumpGroups(&b, s)
	require.Equal(t, `__consumer_offsets: 1 of 1 partition with a leader and a full ISR
group billing  Stable           generation 4  protocol "range"  broker 1
  member a     leads the group  client a      at /127.0.0.1     owns orders[0 2]  id a-1
  member b     instance b       client b      at /127.0.0.1     owns orders[1]    id b-1
  orders-0     committed 7      HW 10         lag 3
group lost     Empty            generation 0  protocol ""  broker -1
  committed offsets unknown: no group coordinator has loaded them
group simple  Empty        generation 0  protocol ""  broker 1
  orders-1    committed 3  no leader
`, b.String())

	s.Partitions[0].ISR = []int32{1}
	b.Reset()
	require.Len(t, summarizeInternalTopics(&b, s.Partitions), 4, "an unhealthy internal partition is listed individually")
	require.Equal(t, "__consumer_offsets: 0 of 1 partition with a leader and a full ISR\n", b.String())
}

package state

import (
	"encoding/hex"
	"flag"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
)

// sampleCommands returns at least one command of each type, with every field set.
func sampleCommands() []Command {
	id := metadata.UUID{0: 0x11, 15: 0xff}
	tp := metadata.TopicIDPartition{Topic: id, Partition: 3}
	return []Command{
		RegisterBroker{
			Broker:        metadata.Broker{ID: 1, Incarnation: metadata.UUID{1}, Rack: "a", Endpoints: []metadata.Endpoint{{Name: "INTERNAL", Host: "broker-1", Port: 9090}}},
			PreviousEpoch: -1,
		},
		FenceBroker{1, 300, "its process is gone"},
		UnfenceBroker{2, 4},
		BeginShutdown{3, 5},
		CreateTopics{
			Topics: []NewTopic{
				{Name: "orders", ID: id, Partitions: 3, ReplicationFactor: 2, Configs: map[string]string{"retention.ms": "5", "flush.ms": "1"}},
				{Name: "by-hand", ID: id, Partitions: -1, ReplicationFactor: -1, Assignment: [][]int32{{1, 2}, {2, 1}}},
			},
			Seed: 1 << 60, ValidateOnly: true,
		},
		DeleteTopics{[]TopicRef{{ID: id}, {Name: "orders"}}},
		AlterPartitions{1, 12, []PartitionChange{{TopicIDPartition: tp, LeaderEpoch: 4, PartitionEpoch: 5, ISR: []ISRMember{{1, 12}, {2, -1}}, Recovered: true}}},
		ElectLeaders{Unclean: true},
		ElectLeaders{Partitions: []metadata.TopicIDPartition{tp}},
		ElectLeaders{Partitions: []metadata.TopicIDPartition{}},
		AllocateProducerIDs{1, 12, 1000, 0},
		ChangeGroup{ID: "large", Presumes: 7, Facts: []byte("step"), ManyChanges: true},
		ChangeGroup{ID: "billing", Presumes: 300, Whole: false, Facts: []byte("facts")},
		ChangeGroup{ID: "billing", Presumes: 301, Whole: true, Facts: nil},
		AllocateProducerIDs{1, 12, 1000, 1 << 51},
		DeduplicatedRequest{metadata.Origin{Broker: 1, BrokerEpoch: 12, Lane: 3, Number: 300}, DeleteTopics{[]TopicRef{{ID: id}}}},
		DeleteGroup{"billing", 300},
		RecordOptions{map[string]string{"min.insync.replicas": "2"}},
		AlterConfigs{[]metadata.ResourceChange{{ConfigResource: metadata.BrokerResource(1), Changes: []metadata.ConfigChange{
			{Name: "log.retention.ms", Op: metadata.DeleteConfig}, {Name: "log.cleaner.backoff.ms", Value: "300"},
		}}}, true, 0},
		CreateTopics{Topics: []NewTopic{{Name: "orders", ID: id, Partitions: 3, ReplicationFactor: 2}}, Seed: 1, Limit: MaxClusterPartitions},
		CreatePartitions{Topics: []NewPartitions{{"orders", 4, nil}, {"bills", 2, [][]int32{{1, 2}}}}, Seed: 1, Limit: MaxClusterPartitions},
		UpdateFeatures{[]FeatureUpdate{{"transaction.version", 1, true}}, true},
		Reassign{[]Reassignment{{orders0, false, []int32{3, 1}}, {orders0, true, nil}}, true},
		UnregisterBroker{4},
		AlterQuotas{[]QuotaChange{{
			metadata.QuotaEntity{User: metadata.QuotaName{Kind: metadata.QuotaDefault}, ClientID: metadata.QuotaName{Kind: metadata.QuotaNamed, Name: "billing"}},
			map[string]float64{metadata.ProducerByteRate: 1024, metadata.RequestPercentage: 0},
		}}},
		CreateTopics{Seed: 1, Edition: 1},
		AlterConfigs{Edition: 1},
		CreateACLs{[]acl.ACL{readACL("orders")}},
		DeleteACLs{[]acl.Filter{acl.FilterFor(readACL("orders")), {}}},
		AlterCredentials{[]metadata.CredentialChanged{{
			Key: metadata.CredentialKey{User: "ann", Mechanism: 2}, Credential: metadata.Credential{Iterations: 4096, Salt: "s", StoredKey: "k", ServerKey: "l"},
		}}},
	}
}

func TestCommands_RoundTrip(t *testing.T) {
	for _, c := range sampleCommands() {
		b := EncodeCommand(c)
		got, err := DecodeCommand(b)
		require.NoError(t, err)
		require.Equal(t, c, got)
		for cut := range b {
			_, err := DecodeCommand(b[:cut])
			require.ErrorIs(t, err, metadata.ErrMalformed, "%#v cut at %d", c, cut)
		}
	}
}

// Raft logs that are on disk must stay readable. If these bytes change on purpose, raise
// metadata.Version and run the test with -rewrite.
func TestCommandEncodingStaysAsItIs(t *testing.T) {
	var got strings.Builder
	for _, c := range sampleCommands() {
		got.WriteString(hex.EncodeToString(EncodeCommand(c)) + "\n")
	}
	if f := flag.Lookup("rewrite"); f != nil && f.Value.String() == "true" {
		require.NoError(t, os.WriteFile("testdata/golden.txt", []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/golden.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

// An entry of the Raft log may hold any bytes. They are either rejected or decoded to a command, and no command may
// violate the invariants of the state.
func FuzzDecodeCommand(f *testing.F) {
	for _, c := range sampleCommands() {
		f.Add(EncodeCommand(c))
	}
	f.Add([]byte{metadata.Version, 99})
	f.Add([]byte{metadata.Version, tagAlterPartitions, 0, 0, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, b []byte) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		c, err := DecodeCommand(b)
		runtime.ReadMemStats(&after)
		if spent := after.TotalAlloc - before.TotalAlloc; spent > uint64(64*len(b)+1<<20) {
			t.Fatalf("%d bytes made us allocate %d", len(b), spent)
		}
		if err != nil {
			require.ErrorIs(t, err, metadata.ErrMalformed)
			return
		}
		again, err := DecodeCommand(EncodeCommand(c))
		require.NoError(t, err)
		require.Equal(t, c, again)

		s := newHarness(t)
		for id := range int32(3) {
			s.apply(s.registration(id, "", -1, 0))
			s.apply(UnfenceBroker{id, s.offset})
		}
		s.apply(CreateTopics{Topics: []NewTopic{{Name: "orders", ID: metadata.UUID{0: 0x11, 15: 0xff}, Partitions: 4, ReplicationFactor: 3}}})
		s.apply(c)
	})
}

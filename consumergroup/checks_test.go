package consumergroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// CheckCommit accepts and rejects the same commits as Kafka.
func TestCheckCommit(t *testing.T) {
	group := func(s State) *Metadata {
		f := &Metadata{State: s, Generation: 5, ProtocolType: ConsumerProtocolType}
		if s != Empty {
			f.Members = []Member{{ID: "a"}, {ID: "b", Instance: "two"}}
		}
		return f
	}
	a := Committer{MemberID: "a", Generation: 5}
	simple := Committer{Generation: -1}
	for name, c := range map[string]struct {
		facts  *Metadata
		commit Committer
		want   error
	}{
		"a member":                                   {group(Stable), a, nil},
		"a member while others rejoin":               {group(PreparingRebalance), a, nil},
		"a member that waits for its partitions":     {group(CompletingRebalance), a, metadata.ErrRebalanceInProgress},
		"the previous generation":                    {group(Stable), Committer{MemberID: "a", Generation: 4}, metadata.ErrIllegalGeneration},
		"a future generation":                        {group(Stable), Committer{MemberID: "a", Generation: 6}, metadata.ErrIllegalGeneration},
		"a member without a generation":              {group(Stable), Committer{MemberID: "a", Generation: -1}, metadata.ErrIllegalGeneration},
		"nobody":                                     {group(Stable), Committer{MemberID: "z", Generation: 5}, metadata.ErrUnknownMemberID},
		"a generation and no member":                 {group(Stable), Committer{Generation: 5}, metadata.ErrUnknownMemberID},
		"a static member":                            {group(Stable), Committer{MemberID: "b", Instance: "two", Generation: 5}, nil},
		"a static member's previous process":         {group(Stable), Committer{MemberID: "c", Instance: "two", Generation: 5}, metadata.ErrFencedInstanceID},
		"an unknown instance":                        {group(Stable), Committer{MemberID: "b", Instance: "three", Generation: 5}, metadata.ErrUnknownMemberID},
		"an instance without a generation":           {group(Stable), Committer{MemberID: "b", Instance: "two", Generation: -1}, metadata.ErrIllegalGeneration},
		"the generation is checked before the state": {group(CompletingRebalance), Committer{MemberID: "a", Generation: 4}, metadata.ErrIllegalGeneration},

		"a simple consumer":                         {group(Empty), simple, nil},
		"a member id without a generation":          {group(Empty), Committer{MemberID: "a", Generation: -1}, nil},
		"a simple consumer in a group with members": {group(Stable), simple, metadata.ErrUnknownMemberID},
		"a simple consumer during a rebalance":      {group(PreparingRebalance), simple, metadata.ErrUnknownMemberID},
		"a member of a group that is empty now":     {group(Empty), a, metadata.ErrUnknownMemberID},
		"a simple consumer of an unknown group":     {nil, simple, nil},
		"a member of an unknown group":              {nil, a, metadata.ErrGroupIDNotFound},
	} {
		require.ErrorIs(t, CheckCommit(c.facts, c.commit), c.want, name)
	}
}

func TestCheckDelete(t *testing.T) {
	members := []Member{{ID: "a"}}
	require.ErrorIs(t, CheckDelete(nil), metadata.ErrGroupIDNotFound)
	require.NoError(t, CheckDelete(&Metadata{}))
	require.ErrorIs(t, CheckDelete(&Metadata{State: Stable, Members: members}), metadata.ErrNonEmptyGroup)
	require.ErrorIs(t, CheckOffsetDelete(nil), metadata.ErrGroupIDNotFound)
	require.NoError(t, CheckOffsetDelete(&Metadata{}))
	require.NoError(t, CheckOffsetDelete(&Metadata{State: Stable, ProtocolType: ConsumerProtocolType, Members: members}))
	require.ErrorIs(t, CheckOffsetDelete(&Metadata{State: Stable, ProtocolType: "connect", Members: members}), metadata.ErrNonEmptyGroup)
}

func TestCheckHeartbeat(t *testing.T) {
	f := &Metadata{State: Stable, Generation: 5, Members: []Member{{ID: "a"}, {ID: "b", Instance: "two"}}}
	over := *f
	over.State = PreparingRebalance
	for name, c := range map[string]struct {
		facts *Metadata
		beat  Heartbeat
		want  error
	}{
		"a member":                           {f, Heartbeat{MemberID: "a", Generation: 5}, nil},
		"another generation":                 {f, Heartbeat{MemberID: "a", Generation: 4}, metadata.ErrIllegalGeneration},
		"during a rebalance":                 {&over, Heartbeat{MemberID: "a", Generation: 5}, metadata.ErrRebalanceInProgress},
		"nobody":                             {f, Heartbeat{MemberID: "z", Generation: 5}, metadata.ErrUnknownMemberID},
		"a static member's previous process": {f, Heartbeat{MemberID: "c", Instance: "two", Generation: 5}, metadata.ErrFencedInstanceID},
		"no group":                           {nil, Heartbeat{MemberID: "a", Generation: 5}, metadata.ErrUnknownMemberID},
	} {
		require.ErrorIs(t, CheckHeartbeat(c.facts, c.beat), c.want, name)
	}
}

package state

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
)

func readACL(topic string) acl.ACL {
	return acl.ACL{
		Resource: acl.Topic(topic), Pattern: kmsg.ACLResourcePatternTypeLiteral, Principal: "User:ann", Host: acl.Wildcard,
		Operation: kmsg.ACLOperationRead, Permission: kmsg.ACLPermissionTypeAllow,
	}
}

func emptyState(t *testing.T) (*State, *metadata.BrokerConfig) {
	config, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	return New("cluster", config), config
}

// Each command, its deltas, its stored result and the state after it survive their encodings.
func TestSecurityCommands_SurviveEncoding(t *testing.T) {
	s, config := emptyState(t)
	key, everyTopic := metadata.CredentialKey{User: "ann", Mechanism: -1}, acl.FilterFor(readACL("a"))
	everyTopic.ResourceName = nil
	for i, step := range []struct {
		command Request
		deltas  int
		want    Result
	}{
		{CreateACLs{[]acl.ACL{readACL("b"), readACL("a"), readACL("a")}}, 2, Result{}},
		{CreateACLs{[]acl.ACL{readACL("a")}}, 0, Result{}},
		{AlterCredentials{[]metadata.CredentialChanged{{Key: key, Credential: metadata.Credential{Iterations: 1, Salt: "s", StoredKey: "k", ServerKey: "l"}}}},
			1, Result{HadCredential: []bool{false}}},
		{DeleteACLs{[]acl.Filter{acl.FilterFor(readACL("a")), everyTopic}}, 2, Result{DeletedACLs: [][]acl.ACL{{readACL("a")}, {readACL("a"), readACL("b")}}}},
		{AlterCredentials{[]metadata.CredentialChanged{{Key: key}}}, 1, Result{HadCredential: []bool{true}}},
	} {
		decoded, err := DecodeCommand(EncodeCommand(step.command))
		require.NoError(t, err)
		require.Equal(t, Command(step.command), decoded)
		result := s.Apply(int64(i+1), decoded)
		require.Equal(t, step.want, outcomeOf(1, step.command, result).storedResult(step.command))
		require.Len(t, result.Deltas, step.deltas)
		deltas, err := metadata.DecodeDeltas(metadata.AppendDeltas(nil, result.Deltas))
		require.NoError(t, err)
		require.Equal(t, result.Deltas, deltas)
		restored, err := Decode(s.Snapshot().AppendTo(nil), config)
		require.NoError(t, err)
		require.Equal(t, s.Image().AppendTo(nil), restored.Image().AppendTo(nil))
	}
	require.EqualValues(t, metadata.Version, s.Image().AppendTo(nil)[0], "without ACLs and credentials, the image has its older encoding")
}

func TestDeleteACLs_TooManyMatchesDeleteNothing(t *testing.T) {
	s, _ := emptyState(t)
	var create CreateACLs
	for i := range acl.MaxChanges + 1 {
		create.ACLs = append(create.ACLs, readACL(strconv.Itoa(i)))
	}
	s.Apply(1, create)
	everyTopic := acl.FilterFor(readACL(""))
	everyTopic.ResourceName = nil
	require.ErrorIs(t, s.Apply(2, DeleteACLs{[]acl.Filter{everyTopic}}).Err, metadata.ErrInvalidRequest)
	require.True(t, s.Image().HasACL(readACL("0")))
}

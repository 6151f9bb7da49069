package groups

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// retriedCodes lists the codes after which each client retries or rejoins, according to its source code. Any other
// code stops the consumer or reaches the application. A client that is not listed for an API retries or ignores
// every code: librdkafka for JoinGroup and SyncGroup, and all clients for LeaveGroup.
var retriedCodes = map[kmsg.Key]map[string][]*kerr.Error{
	kmsg.JoinGroup: {
		"Java":    {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RebalanceInProgress},
		"kafkajs": {kerr.CoordinatorLoadInProgress, kerr.NotCoordinator, kerr.RebalanceInProgress}, // the first restarts the consumer
		"sarama":  {kerr.CoordinatorLoadInProgress, kerr.NotCoordinator, kerr.RebalanceInProgress},
	},
	kmsg.SyncGroup: {
		"Java":    {kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RebalanceInProgress},
		"kafkajs": {kerr.NotCoordinator, kerr.RebalanceInProgress},
		"sarama":  {kerr.CoordinatorLoadInProgress, kerr.NotCoordinator, kerr.RebalanceInProgress},
	},
	kmsg.Heartbeat: { // sarama begins a new session after any error
		"Java":       {kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RebalanceInProgress},
		"librdkafka": {kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RebalanceInProgress},
		"kafkajs":    {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RebalanceInProgress},
	},
	kmsg.OffsetCommit: {
		"Java":       {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RequestTimedOut},
		"librdkafka": {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RequestTimedOut},
		"kafkajs":    {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.RequestTimedOut},
		"sarama":     {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator},
	},
	kmsg.OffsetFetch: {
		"Java before 3.9": {kerr.CoordinatorLoadInProgress, kerr.NotCoordinator},
		"kafkajs":         {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator},
		"sarama":          {kerr.CoordinatorLoadInProgress, kerr.NotCoordinator},
	},
	kmsg.DescribeGroups: {"Java": {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator}},
	kmsg.ListGroups:     {"Java": {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable}},
	kmsg.DeleteGroups:   {"Java": {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator}},
	kmsg.OffsetDelete:   {"Java": {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator}},
}

// Clients retry after every failure of a group coordinator. The table lists all the errors that are not the
// client's fault.
func TestClientsKnowTheCodes(t *testing.T) {
	loads, silent, deposed := metadata.ErrCoordinatorLoadInProgress, metadata.ErrCoordinatorNotAvailable, metadata.ErrNotCoordinator
	short, late, moved, broken := shards.ClientError(metadata.ErrNotEnoughReplicas), shards.ClientError(metadata.ErrRequestTimedOut),
		shards.ClientError(metadata.ErrNotLeaderOrFollower), shards.ClientError(metadata.ErrStorage)
	for api, failures := range map[kmsg.Key][]error{
		kmsg.JoinGroup:      {loads, silent, deposed},
		kmsg.SyncGroup:      {loads, silent, deposed},
		kmsg.Heartbeat:      {silent, deposed}, // Heartbeats are served while the broker loads.
		kmsg.OffsetCommit:   {loads, silent, deposed, short, late, moved, broken},
		kmsg.OffsetFetch:    {loads, silent, deposed, short, late, moved, broken},
		kmsg.DescribeGroups: {loads, deposed},
		kmsg.ListGroups:     {loads},
		kmsg.DeleteGroups:   {loads, silent, deposed, short, late, moved, broken},
		kmsg.OffsetDelete:   {loads, silent, deposed, short, late, moved, broken},
	} {
		require.NotEmpty(t, retriedCodes[api], api.Name())
		for client, known := range retriedCodes[api] {
			for _, err := range failures {
				code := codeFor(api, fmt.Errorf("group %q: %w", "billing", err))
				require.Contains(t, known, kerr.ErrorForCode(code), "%s answers %s for: %v", api.Name(), client, err)
			}
		}
	}
}

// Codes are also substituted in the responses to members, including those from the active coordinator.
func TestSyncGroup_GetsRetriableCodes(t *testing.T) {
	refused := groupError(kmsg.NewPtrSyncGroupRequest(), metadata.ErrCoordinatorLoadInProgress).(*kmsg.SyncGroupResponse)
	require.Equal(t, kerr.RebalanceInProgress.Code, refused.ErrorCode)
	relayed := kmsg.NewPtrSyncGroupResponse()
	relayed.ErrorCode = wire.Code(metadata.ErrCoordinatorNotAvailable)
	substituteCode(relayed)
	require.Equal(t, kerr.NotCoordinator.Code, relayed.ErrorCode)
}

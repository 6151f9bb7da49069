package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// An apiCode is an error code in a response of a particular API.
type apiCode struct {
	api  kmsg.Key
	code int16
}

// retriableSubstitutes maps the codes of transient failures that some clients treat as fatal to codes that they
// retry. NOT_COORDINATOR makes a client look up the group coordinator, and REBALANCE_IN_PROGRESS makes it
// rejoin. TestClientsKnowTheCodes lists the codes that each client retries.
var retriableSubstitutes = map[apiCode]int16{
	{kmsg.JoinGroup, kerr.CoordinatorNotAvailable.Code}:   kerr.NotCoordinator.Code,
	{kmsg.SyncGroup, kerr.CoordinatorNotAvailable.Code}:   kerr.NotCoordinator.Code,
	{kmsg.SyncGroup, kerr.CoordinatorLoadInProgress.Code}: kerr.RebalanceInProgress.Code,
	{kmsg.OffsetFetch, kerr.CoordinatorNotAvailable.Code}: kerr.NotCoordinator.Code,
}

// retriableCode returns the substitute for an API's error code, or the code itself if it has none.
func retriableCode(api kmsg.Key, code int16) int16 {
	if other, ok := retriableSubstitutes[apiCode{api, code}]; ok {
		return other
	}
	return code
}

// codeFor returns the error code with which an API reports err.
func codeFor(api kmsg.Key, err error) int16 { return retriableCode(api, wire.Code(err)) }

// substituteCode applies retriableCode to a response from the active coordinator.
func substituteCode(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.JoinGroupResponse:
		resp.ErrorCode = retriableCode(kmsg.JoinGroup, resp.ErrorCode)
	case *kmsg.SyncGroupResponse:
		resp.ErrorCode = retriableCode(kmsg.SyncGroup, resp.ErrorCode)
	}
}

// A groupNotFoundError is ErrGroupIDNotFound for the group with this id. It has Kafka's text, which tools print and
// scripts match.
type groupNotFoundError string

func (id groupNotFoundError) Error() string { return "Group " + string(id) + " not found." }
func (groupNotFoundError) Unwrap() error    { return metadata.ErrGroupIDNotFound }

package broker

// This file handles the security APIs. brokersim has no authentication and no authorization. The ACL requests (keys
// 29 to 31) need only their rows in apiTable.
//
// Delegation token requests (keys 38 to 41) are rejected as Kafka rejects them on a PLAINTEXT listener.
//
// DescribeUserScramCredentials and AlterUserScramCredentials (keys 50 and 51), version 0: no user has a credential.
// Not implemented: storing credentials, which Kafka does even if no listener uses them.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// rejectTokenRequest rejects any delegation token request.
func rejectTokenRequest(req kmsg.Request) kmsg.Response {
	const never = -1
	resp := wire.ErrorResponse(req, kerr.DelegationTokenRequestNotAllowed.Code)
	switch resp := resp.(type) {
	case *kmsg.CreateDelegationTokenResponse:
		resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = never, never, never
		resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName = "User", "ANONYMOUS"
		resp.PrincipalType, resp.PrincipalName = resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName
		create := req.(*kmsg.CreateDelegationTokenRequest)
		if kind, name := create.OwnerPrincipalType, create.OwnerPrincipalName; kind != nil && name != nil && *name != "" {
			resp.PrincipalType, resp.PrincipalName = *kind, *name
		}
	case *kmsg.RenewDelegationTokenResponse:
		resp.ExpiryTimestamp = never
	case *kmsg.ExpireDelegationTokenResponse:
		resp.ExpiryTimestamp = never
	}
	return resp
}

func describeCredentials(req *kmsg.DescribeUserSCRAMCredentialsRequest) kmsg.Response {
	var users userErrors
	for _, u := range req.Users {
		users.add(u.Name, kerr.ResourceNotFound, noCredential)
	}
	resp := req.ResponseKind().(*kmsg.DescribeUserSCRAMCredentialsResponse)
	for _, u := range users.list {
		resp.Results = append(resp.Results,
			kmsg.DescribeUserSCRAMCredentialsResponseResult{User: u.User, ErrorCode: u.ErrorCode, ErrorMessage: u.ErrorMessage})
	}
	return resp
}

// The SCRAM mechanisms, and the allowed range of the iteration count.
const (
	scramSHA256, scramSHA512     = 1, 2
	minIterations, maxIterations = 4096, 16384
)

const noCredential = "the user has no credential"

func alterCredentials(req *kmsg.AlterUserSCRAMCredentialsRequest) kmsg.Response {
	var users userErrors
	rejectUser := func(user string, mechanism int8, with *kerr.Error, why string) {
		switch {
		case user == "":
			with, why = kerr.UnacceptableCredential, "the user has no name"
		case mechanism != scramSHA256 && mechanism != scramSHA512:
			with, why = kerr.UnsupportedSaslMechanism, fmt.Sprintf("unknown SCRAM mechanism %d", mechanism)
		}
		if _, rejected := users.at[user]; !rejected { // only a user's first error is reported
			users.add(user, with, why)
		}
	}
	for _, d := range req.Deletions {
		rejectUser(d.Name, d.Mechanism, kerr.ResourceNotFound, noCredential)
	}
	for _, u := range req.Upsertions {
		with, why := kerr.UnsupportedSaslMechanism, noAuthentication
		if u.Iterations < minIterations || u.Iterations > maxIterations {
			with, why = kerr.UnacceptableCredential, fmt.Sprintf("%d iterations; %d to %d are allowed", u.Iterations, minIterations, maxIterations)
		}
		rejectUser(u.Name, u.Mechanism, with, why)
	}
	resp := req.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	resp.Results = users.list
	return resp
}

// userErrors holds one error for each user, in request order.
type userErrors struct {
	list []kmsg.AlterUserSCRAMCredentialsResponseResult
	at   map[string]int // each user's index in list
}

// add records an error for a user. If the user already has one, it is replaced with DUPLICATE_RESOURCE.
func (r *userErrors) add(user string, with *kerr.Error, why string) {
	if i, twice := r.at[user]; twice {
		r.list[i].ErrorCode, r.list[i].ErrorMessage = kerr.DuplicateResource.Code, new("the user is named more than once")
		return
	}
	if r.at == nil {
		r.at = map[string]int{}
	}
	r.at[user] = len(r.list)
	r.list = append(r.list, kmsg.AlterUserSCRAMCredentialsResponseResult{User: user, ErrorCode: with.Code, ErrorMessage: &why})
}

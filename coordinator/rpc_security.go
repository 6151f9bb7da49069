package coordinator

// This file handles CreateAcls (30), DeleteAcls (31) and AlterUserScramCredentials (51), forwarded in an Envelope.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/auth"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func tooManyChanges(req kmsg.Request, n int) kmsg.Response {
	return wire.ErrorResponseWithMessage(req, kerr.PolicyViolation.Code,
		fmt.Sprintf("%d entries, one request may have %d; send several requests", n, acl.MaxChanges))
}

func createACLs(req *kmsg.CreateACLsRequest, propose proposer) (kmsg.Response, error) {
	if len(req.Creations) > acl.MaxChanges {
		return tooManyChanges(req, len(req.Creations)), nil
	}
	resp := req.ResponseKind().(*kmsg.CreateACLsResponse)
	resp.Results = make([]kmsg.CreateACLsResponseResult, len(req.Creations))
	var cmd state.CreateACLs
	for i, c := range req.Creations {
		if err := acl.FromCreation(c).Validate(); err != nil {
			resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = kerr.InvalidRequest.Code, new(err.Error())
		} else {
			cmd.ACLs = append(cmd.ACLs, acl.FromCreation(c))
		}
	}
	if len(cmd.ACLs) == 0 {
		return resp, nil
	}
	_, err := propose(cmd)
	return resp, err
}

func deleteACLs(req *kmsg.DeleteACLsRequest, propose proposer) (kmsg.Response, error) {
	if len(req.Filters) > acl.MaxChanges {
		return tooManyChanges(req, len(req.Filters)), nil
	}
	resp := req.ResponseKind().(*kmsg.DeleteACLsResponse)
	resp.Results = make([]kmsg.DeleteACLsResponseResult, len(req.Filters))
	var cmd state.DeleteACLs
	var results []*kmsg.DeleteACLsResponseResult // of the filters in cmd
	for i := range req.Filters {
		f := acl.Filter(req.Filters[i])
		if err := f.Validate(); err != nil {
			resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = kerr.InvalidRequest.Code, new(err.Error())
		} else {
			cmd.Filters, results = append(cmd.Filters, f), append(results, &resp.Results[i])
		}
	}
	if len(results) == 0 {
		return resp, nil
	}
	r, err := propose(cmd)
	if wire.Code(err) == kerr.InvalidRequest.Code { // too many matches; an envelope's own error would lose the message
		return wire.ErrorResponseWithMessage(req, kerr.InvalidRequest.Code, err.Error()), nil
	}
	for i, deleted := range r.DeletedACLs {
		for _, a := range deleted {
			results[i].MatchingACLs = append(results[i].MatchingACLs, a.Match())
		}
	}
	return resp, err
}

// alterCredentials executes changes that the broker has validated. The response has one result for each change, the
// deletions first. Only derived keys go into the Raft log, never a salted password.
func alterCredentials(req *kmsg.AlterUserSCRAMCredentialsRequest, propose proposer) (kmsg.Response, error) {
	var cmd state.AlterCredentials
	for _, d := range req.Deletions {
		cmd.Changes = append(cmd.Changes, metadata.CredentialChanged{Key: metadata.CredentialKey{User: d.Name, Mechanism: d.Mechanism}})
	}
	for _, u := range req.Upsertions {
		cmd.Changes = append(cmd.Changes, metadata.CredentialChanged{
			Key:        metadata.CredentialKey{User: u.Name, Mechanism: u.Mechanism},
			Credential: auth.NewCredential(u.Mechanism, u.SaltedPassword, u.Salt, u.Iterations),
		})
	}
	r, err := propose(cmd)
	resp := req.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	for i, had := range r.HadCredential {
		result := kmsg.AlterUserSCRAMCredentialsResponseResult{User: cmd.Changes[i].Key.User}
		if i < len(req.Deletions) && !had {
			result.ErrorCode, result.ErrorMessage = kerr.ResourceNotFound.Code, new("the user has no such credential")
		}
		resp.Results = append(resp.Results, result)
	}
	return resp, err
}

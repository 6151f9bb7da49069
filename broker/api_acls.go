package broker

// DescribeAcls, CreateAcls and DeleteAcls (keys 29 to 31), versions 1 to 3. Any broker describes the ACLs from its
// image; changes are forwarded to the active coordinator. Without an authorizer, all three fail with SECURITY_DISABLED.
//
// Version 2 uses the flexible encoding, and 3 adds the resource type USER.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// withAuthorizer returns a handler that rejects every request unless the cluster enforces ACLs.
func withAuthorizer[Q kmsg.Request](b *Broker, handle handler[Q]) handler[Q] {
	if b.cfg.Security.HasAuthorizer() {
		return handle
	}
	return simpleHandler(func(req Q) kmsg.Response {
		return wire.ErrorResponseWithMessage(req, kerr.SecurityDisabled.Code, noAuthorizer)
	})
}

func (b *Broker) describeACLs(req *kmsg.DescribeACLsRequest) kmsg.Response {
	filter := acl.Filter{
		ResourceType: req.ResourceType, ResourceName: req.ResourceName, ResourcePatternType: req.ResourcePatternType,
		Principal: req.Principal, Host: req.Host, Operation: req.Operation, PermissionType: req.PermissionType,
	}
	if err := filter.Validate(); err != nil {
		return wire.ErrorResponseWithMessage(req, kerr.InvalidRequest.Code, err.Error())
	}
	resp := req.ResponseKind().(*kmsg.DescribeACLsResponse)
	var previous acl.ACL
	for a := range b.Image().ACLsFrom(acl.ACL{}) {
		if !filter.Matches(a) {
			continue
		}
		if a.Resource != previous.Resource || a.Pattern != previous.Pattern {
			resp.Resources = append(resp.Resources, kmsg.DescribeACLsResponseResource{ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern})
		}
		r := &resp.Resources[len(resp.Resources)-1]
		r.ACLs = append(r.ACLs, kmsg.DescribeACLsResponseResourceACL{Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission})
		previous = a
	}
	return resp
}

// createACLs forwards the request, and responds once this broker's own image has the new ACLs.
func (b *Broker) createACLs(ctx context.Context, req *kmsg.CreateACLsRequest) kmsg.Response {
	resp, ok := forwardAdmin[*kmsg.CreateACLsResponse](ctx, b, req, req)
	if ok && len(resp.Results) == len(req.Creations) {
		b.awaitImage(ctx, func(im *metadata.Image) bool {
			for i, c := range req.Creations {
				if resp.Results[i].ErrorCode == 0 && !im.HasACL(acl.FromCreation(c)) {
					return false
				}
			}
			return true
		})
	}
	return resp
}

// deleteACLs forwards the request, and responds once the ACLs are gone from this broker's own image.
func (b *Broker) deleteACLs(ctx context.Context, req *kmsg.DeleteACLsRequest) kmsg.Response {
	resp, _ := forwardAdmin[*kmsg.DeleteACLsResponse](ctx, b, req, req)
	b.awaitImage(ctx, func(im *metadata.Image) bool {
		for _, r := range resp.Results {
			for _, m := range r.MatchingACLs {
				if im.HasACL(acl.FromMatch(m)) {
					return false
				}
			}
		}
		return true
	})
	return resp
}

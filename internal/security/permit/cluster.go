package permit

// This file has the rules for requests about the cluster and about configs.

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// Anyone is the rule of a request that needs no right.
func Anyone(*Check, kmsg.Request) {}

// These rules require one right on the cluster.
var (
	ClusterDescribe        = onCluster(describe)
	ClusterAlter           = onCluster(alter)
	ClusterDescribeConfigs = onCluster(describeConfigs)
	ClusterAction          = onCluster(clusterAction)
)

func onCluster(op kmsg.ACLOperation) Rule {
	return func(c *Check, req kmsg.Request) { c.require(req, op, acl.Cluster) }
}

// describeQuorum needs DESCRIBE on the cluster. The error is only at the top level.
func describeQuorum(c *Check, req kmsg.Request) {
	if !c.require(req, describe, acl.Cluster) {
		c.response.(*kmsg.DescribeQuorumResponse).Topics = nil
	}
}

// DescribeCredentials needs DESCRIBE on the cluster. The error is repeated for each user.
var DescribeCredentials = rule(func(c *Check, req *kmsg.DescribeUserSCRAMCredentialsRequest) {
	if !c.require(req, describe, acl.Cluster) {
		resp := c.response.(*kmsg.DescribeUserSCRAMCredentialsResponse)
		for _, u := range req.Users {
			resp.Results = append(resp.Results, kmsg.DescribeUserSCRAMCredentialsResponseResult{User: u.Name, ErrorCode: resp.ErrorCode})
		}
	}
})

// DescribeCluster needs no right, but lists only the client's own operations.
func DescribeCluster(c *Check, _ kmsg.Request) {
	after(c, func(resp *kmsg.DescribeClusterResponse) {
		c.allowedClusterOperations(&resp.ClusterAuthorizedOperations)
	})
}

func (c *Check) allowedClusterOperations(bits *int32) {
	if *bits > 0 && !c.has(describe, acl.Cluster) {
		*bits = 0
	}
	c.allowedOperations(bits, acl.Cluster)
}

// DescribeConfigs needs DESCRIBE_CONFIGS on each resource.
var DescribeConfigs = rule(func(c *Check, req *kmsg.DescribeConfigsRequest) {
	each(c, req, &req.Resources, func(r *kmsg.DescribeConfigsRequestResource) *kerr.Error {
		return c.Need(describeConfigs, configResource(r.ResourceType, r.ResourceName))
	})
})

// configResource returns the resource whose ACLs protect a resource's configs.
func configResource(of kmsg.ConfigResourceType, name string) acl.Resource {
	switch of {
	case kmsg.ConfigResourceTypeTopic:
		return acl.Topic(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		return acl.Group(name)
	default:
		return acl.Cluster
	}
}

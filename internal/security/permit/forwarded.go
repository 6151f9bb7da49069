package permit

// This file has the rules for the requests that brokers forward. As in Kafka's ControllerApis, the active coordinator
// authorizes them, because the ACLs of a broker may be stale.

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// ByCoordinator is a broker's rule for a request that it only forwards.
func ByCoordinator(*Check, kmsg.Request) {}

var forwarded = map[kmsg.Key]Rule{
	kmsg.CreateTopics:               createTopics,
	kmsg.DeleteTopics:               deleteTopics,
	kmsg.CreatePartitions:           createPartitions,
	kmsg.AlterConfigs:               alterAnyConfigs,
	kmsg.IncrementalAlterConfigs:    alterAnyConfigs,
	kmsg.AlterClientQuotas:          onCluster(alterConfigs),
	kmsg.CreateACLs:                 ClusterAlter,
	kmsg.DeleteACLs:                 ClusterAlter,
	kmsg.AlterUserSCRAMCredentials:  ClusterAlter,
	kmsg.ElectLeaders:               ClusterAlter,
	kmsg.AlterPartitionAssignments:  ClusterAlter,
	kmsg.UpdateFeatures:             ClusterAlter,
	kmsg.UnregisterBroker:           ClusterAlter,
	kmsg.ListPartitionReassignments: ClusterDescribe,
	kmsg.DescribeQuorum:             describeQuorum,
}

// Forwarded returns the coordinator's rule for an API, or nil if brokers do not forward it on behalf of a client.
func Forwarded(key kmsg.Key) Rule { return forwarded[key] }

// AlterCredentials is a broker's rule for AlterUserScramCredentials. The broker itself rejects invalid changes, and
// only a client with ALTER on the cluster learns why.
func AlterCredentials(c *Check, _ kmsg.Request) {
	after(c, func(resp *kmsg.AlterUserSCRAMCredentialsResponse) {
		for i := range resp.Results {
			switch r := &resp.Results[i]; r.ErrorCode {
			case kerr.UnacceptableCredential.Code, kerr.UnsupportedSaslMechanism.Code, kerr.DuplicateResource.Code:
				if err := c.Need(alter, acl.Cluster); err != nil {
					r.ErrorCode, r.ErrorMessage = err.Code, new(err.Description)
				}
			}
		}
	})
}

// AlterConfigs is a broker's rule for AlterConfigs and IncrementalAlterConfigs. It covers loggers and client metrics,
// for which the broker itself responds.
func AlterConfigs(c *Check, req kmsg.Request) {
	c.alterConfigs(req, func(r configured) *kerr.Error {
		if r.kind != kmsg.ConfigResourceTypeBrokerLogger && r.kind != kmsg.ConfigResourceTypeClientMetrics {
			return nil
		}
		return c.Need(alterConfigs, acl.Cluster)
	})
}

// alterAnyConfigs needs ALTER_CONFIGS on each resource.
func alterAnyConfigs(c *Check, req kmsg.Request) {
	c.alterConfigs(req, func(r configured) *kerr.Error { return c.Need(alterConfigs, configResource(r.kind, r.name)) })
}

// A configured is a resource that has configs.
type configured struct {
	kind kmsg.ConfigResourceType
	name string
}

func (c *Check) alterConfigs(req kmsg.Request, check func(configured) *kerr.Error) {
	switch req := req.(type) {
	case *kmsg.AlterConfigsRequest:
		order := eachResource(c, req, &req.Resources, check, func(r *kmsg.AlterConfigsRequestResource) configured {
			return configured{r.ResourceType, r.ResourceName}
		})
		after(c, func(resp *kmsg.AlterConfigsResponse) {
			reorder(&resp.Resources, order, func(r kmsg.AlterConfigsResponseResource) configured {
				return configured{r.ResourceType, r.ResourceName}
			})
		})
	case *kmsg.IncrementalAlterConfigsRequest:
		order := eachResource(c, req, &req.Resources, check, func(r *kmsg.IncrementalAlterConfigsRequestResource) configured {
			return configured{r.ResourceType, r.ResourceName}
		})
		after(c, func(resp *kmsg.IncrementalAlterConfigsResponse) {
			reorder(&resp.Resources, order, func(r kmsg.IncrementalAlterConfigsResponseResource) configured {
				return configured{r.ResourceType, r.ResourceName}
			})
		})
	}
}

// eachResource is each for resources with configs. It returns all resources of the request, in their order.
func eachResource[T any](c *Check, req kmsg.Request, list *[]T, check func(configured) *kerr.Error, of func(*T) configured) (order []configured) {
	each(c, req, list, func(item *T) *kerr.Error {
		order = append(order, of(item))
		return check(of(item))
	})
	return order
}

// reorder puts the results of a response in the order of the request, on which the forwarding broker relies.
func reorder[T any](results *[]T, order []configured, of func(T) configured) {
	if len(*results) != len(order) {
		return
	}
	byResource := map[configured][]T{}
	for _, r := range *results {
		byResource[of(r)] = append(byResource[of(r)], r)
	}
	*results = (*results)[:0]
	for _, resource := range order {
		if left := byResource[resource]; len(left) > 0 {
			*results, byResource[resource] = append(*results, left[0]), left[1:]
		}
	}
}

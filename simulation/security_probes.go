package simulation

// This file has the probes, each of which tries one privilege at one broker, on a new connection and without a retry.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/dev/privileges"
)

// A privilege is something that a user may or may not do: log in, or perform an operation on a resource.
type privilege struct {
	operation, resource string
	forwarded           bool // the coordinator decides, and not the broker
}

var (
	logIn         = privilege{operation: "log in"}
	describeTopic = privilege{"describe", "topic:idle", false}
	createTopic   = privilege{"create", "topic:missing", true}
	alterConfig   = privilege{"alter-configs", "topic:idle", true}
	createACL     = privilege{"alter", "cluster", true}

	privilegesToProbe = []privilege{logIn, describeTopic, createTopic, alterConfig, createACL}
)

// probeTimeout is how long a probe waits for its response.
const probeTimeout = longStart + 4*time.Second

// probe tries a privilege of a user at a broker, and records the outcome.
func (r *run) probe(ctx context.Context, b *brokersim.Broker, user string, what privilege) {
	h := &r.security
	p := h.begin(b.Name(), user, what, time.Now())
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	nc, err := r.cluster.Dial(ctx, "tcp", b.Addr())
	if err != nil {
		return
	}
	defer nc.Close()
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	conn := privileges.Conn{Conn: nc}
	if what == logIn {
		_, err = conn.Login("PLAIN", "\x00"+user+"\x00"+password)
	} else if _, err = conn.Login("OAUTHBEARER", privileges.Bearer(r.token(user))); err == nil {
		err = what.try(conn, p.mark)
	} else if errors.Is(err, kerr.SaslAuthenticationFailed) {
		r.errorf("wrong refusal: %s rejected a valid token of %s", b.Name(), user)
		return
	}
	switch {
	case err == nil:
		h.end(p, Acked, time.Now())
	case errors.Is(err, kerr.SaslAuthenticationFailed), errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.ClusterAuthorizationFailed):
		h.end(p, Refused, time.Now())
	}
}

// try sends the request that needs the privilege. A change that it makes contains mark, and so does that change's event.
func (what privilege) try(conn privileges.Conn, mark string) error {
	var req kmsg.Request
	switch what {
	case describeTopic:
		req = &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: new("idle")}}}
	case createTopic:
		req = &kmsg.CreateTopicsRequest{Version: 4, ValidateOnly: true, TimeoutMillis: int32(probeTimeout.Milliseconds()),
			Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "missing", NumPartitions: 1, ReplicationFactor: 1}}}
	case alterConfig:
		req = &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "idle",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.bytes", Value: &mark}},
		}}}
	default:
		req = &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: mark, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:nobody", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}
	}
	resp, err := conn.Do(req)
	if err != nil {
		return err
	}
	var code int16
	switch resp := resp.(type) {
	case *kmsg.MetadataResponse:
		code = resp.Topics[0].ErrorCode
	case *kmsg.CreateTopicsResponse:
		code = resp.Topics[0].ErrorCode
	case *kmsg.IncrementalAlterConfigsResponse:
		code = resp.Resources[0].ErrorCode
	case *kmsg.CreateACLsResponse:
		code = resp.Results[0].ErrorCode
	}
	return kerr.ErrorForCode(code)
}

func (what privilege) String() string {
	if what == logIn {
		return what.operation
	}
	return fmt.Sprint(what.operation, " ", what.resource)
}

package permit

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A share session keeps fetching a topic that its requests no longer name, also after the right to it is revoked.
func TestShareFetch_WithholdsRecordsOfTheWholeSession(t *testing.T) {
	allowed, named, inSession := metadata.UUID{1}, metadata.UUID{2}, metadata.UUID{3}
	deltas := []metadata.Delta{
		metadata.TopicCreated{Topic: metadata.Topic{ID: allowed, Name: "allowed"}},
		metadata.TopicCreated{Topic: metadata.Topic{ID: named, Name: "named"}},
		metadata.TopicCreated{Topic: metadata.Topic{ID: inSession, Name: "in-session"}},
	}
	for _, resource := range []string{"group:g", "topic:allowed"} {
		acls, err := acl.Parse(kmsg.ACLPermissionTypeAllow, "ann", "read", resource, acl.Wildcard)
		require.NoError(t, err)
		deltas = append(deltas, metadata.ACLChanged{ACL: acls[0]})
	}
	c := &Check{
		Authorizer: new(acl.Authorizer), Client: acl.Client{Principal: "User:ann"}, Image: metadata.NewImage("").Apply(1, deltas),
		Denied: func(kmsg.ACLOperation, acl.Resource, *acl.ACL) {},
	}
	one := []kmsg.ShareFetchRequestTopicPartition{{}}
	req := &kmsg.ShareFetchRequest{GroupID: new("g"), Topics: []kmsg.ShareFetchRequestTopic{{TopicID: named, Partitions: one}, {TopicID: allowed, Partitions: one}}}
	reply := c.Run(ShareFetch, &wire.Request{Body: req}, func() wire.Reply {
		require.Equal(t, []kmsg.ShareFetchRequestTopic{{TopicID: allowed, Partitions: one}}, req.Topics)
		resp := new(kmsg.ShareFetchResponse)
		for _, id := range []metadata.UUID{allowed, inSession} {
			resp.Topics = append(resp.Topics, kmsg.ShareFetchResponseTopic{TopicID: id, Partitions: []kmsg.ShareFetchResponseTopicPartition{{Records: []byte("r")}}})
		}
		return wire.Reply{Later: func() kmsg.Response { return resp }}
	})
	got := map[metadata.UUID][]any{}
	for _, topic := range reply.Later().(*kmsg.ShareFetchResponse).Topics {
		got[topic.TopicID] = []any{kerr.ErrorForCode(topic.Partitions[0].ErrorCode), string(topic.Partitions[0].Records)}
	}
	denied := []any{kerr.TopicAuthorizationFailed, ""}
	require.Equal(t, map[metadata.UUID][]any{allowed: {nil, "r"}, named: denied, inSession: denied}, got)
}

package answers

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

const produceRate, fetchRate, mutationRate = "producer_byte_rate", "consumer_byte_rate", "controller_mutation_rate"

func quotas() []Case { return append(storedQuotas(), throttles()...) }

func storedQuotas() []Case {
	checked := setQuota("client-id=checked", produceRate, 1000)
	checked.ValidateOnly = true
	keyTwice, entityTwice, mixed := setQuota("client-id=x", produceRate, 1), setQuota("user=twice", produceRate, 1), setQuota("client-id=good", fetchRate, 5)
	keyTwice.Entries[0].Ops = slices.Repeat(keyTwice.Entries[0].Ops, 2)
	entityTwice.Entries = slices.Repeat(entityTwice.Entries, 2)
	mixed.Entries = append(mixed.Entries, setQuota("client-id=bad", fetchRate, -5).Entries...)
	matching := func(how kmsg.QuotasMatchType, name *string) kmsg.Request {
		return &kmsg.DescribeClientQuotasRequest{Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", MatchType: how, Match: name}}}
	}
	return []Case{
		{Name: "DescribeClientQuotas while there are none", Ask: requests(describeQuotas("", false))},
		{Name: "a quota of a client", Ask: requests(setQuota("client-id=app", produceRate, 1000), to(2, describeQuotas("client-id=app", true)))},
		{Name: "a second quota of a client", Ask: requests(to(3, version(0, setQuota("client-id=app", "request_percentage", 12.5))), describeQuotas("client-id=app", true))},
		{Name: "a quota of every client", Ask: requests(setQuota("client-id", fetchRate, 1e12), describeQuotas("client-id", true))},
		{Name: "a quota of a user", Ask: requests(setQuota("user=ann", mutationRate, 0.5), describeQuotas("user=ann", true))},
		{Name: "a quota of a user's client", Ask: requests(setQuota("user=ann client-id=app", produceRate, 7), describeQuotas("client-id=app user=ann", true))},
		{Name: "a quota of a client that is called <default>", Ask: requests(setQuota("user=bob client-id=<default>", produceRate, 7), describeQuotas("user=bob client-id", true))},
		{Name: "DescribeClientQuotas, strictly and not", Ask: requests(describeQuotas("user=ann", true), describeQuotas("user=ann", false))},
		{Name: "DescribeClientQuotas of any client", Ask: requests(describeQuotas("client-id=*", true))},
		{Name: "DescribeClientQuotas of everything", Ask: requests(describeQuotas("", false), describeQuotas("", true))},
		{Name: "DescribeClientQuotas of an unknown type", Ask: requests(describeQuotas("planet=*", false))},
		{Name: "DescribeClientQuotas of the same type twice", Ask: requests(describeQuotas("user=ann user=bob", false))},
		{Name: "DescribeClientQuotas of an address and a user", Ask: requests(describeQuotas("ip=* user=*", false))},
		{Name: "DescribeClientQuotas with matches that make no sense", Ask: requests(matching(0, nil), matching(1, new("ann")), matching(2, new("ann")), matching(7, nil))},
		{Name: "AlterClientQuotas, to be checked only", Ask: requests(checked, describeQuotas("client-id=checked", true))},
		{Name: "a quota that is removed, twice", Ask: requests(removeQuota("client-id", fetchRate), removeQuota("client-id", fetchRate), describeQuotas("client-id", true))},
		{Name: "a quota of 0, and below", Ask: requests(setQuota("client-id=x", produceRate, 0), setQuota("client-id=x", produceRate, -1))},
		{Name: "a quota of half a byte, and of too many", Ask: requests(setQuota("client-id=x", produceRate, 1.5), setQuota("client-id=x", produceRate, 1e30))},
		{Name: "a quota that nobody knows", Ask: requests(setQuota("client-id=x", "joy", 1))},
		{Name: "a quota that nobody knows, removed", Ask: requests(removeQuota("client-id=x", "joy"))},
		{Name: "a quota of nobody, and of an unknown type", Ask: requests(setQuota("", produceRate, 1), setQuota("planet=x", produceRate, 1))},
		{Name: "a quota of an empty name", Ask: requests(setQuota("user=", produceRate, 1))},
		{Name: "a quota of an address", Ask: requests(setQuota("ip=127.0.0.2", "connection_creation_rate", 100), describeQuotas("ip=*", true))},
		{Name: "quotas that do not fit an address", Ask: requests(
			setQuota("ip", produceRate, 1), setQuota("user=x", "connection_creation_rate", 1), setQuota("ip user=x", "connection_creation_rate", 1))},
		{Name: "the same quota twice", Ask: requests(keyTwice)},
		{Name: "quotas of the same user twice", Ask: requests(entityTwice)},
		{Name: "a good quota beside a bad one", Ask: requests(mixed, describeQuotas("client-id=good", true))},
	}
}

// throttles returns cases that slightly exceed what a quota allows in ten seconds, so that the delays are short.
func throttles() []Case {
	const me = "client-id=" + clientID
	greedy := createPartitions("limited", 16)
	greedy.ValidateOnly = true
	return []Case{
		{Name: "produce beyond the quota", Timed: true, Given: requests(createTopics(topicOnReplicas("limited", on{3})), setQuota(me, produceRate, 10_000)),
			Ask: requests(to(3, produceRequest("limited", batchtest.NewBatch(strings.Repeat("x", 110_000)))))},
		{Name: "fetch beyond the quota", Given: requests(removeQuota(me, produceRate), setQuota(me, fetchRate, 10_000)), Ask: requests(to(3, fetchRequest("limited", 0, -1)))},
		{Name: "fetch once the quota is gone", Given: requests(removeQuota(me, fetchRate)), Ask: requests(to(3, fetchRequest("limited", 0, -1)))},
		{Name: "partitions beyond the quota", Given: requests(setQuota(me, mutationRate, 1)), Ask: requests(greedy, greedy, removeQuota(me, mutationRate))},
	}
}

// setQuota returns a request that sets a quota. entity is a space-separated list of type=name; a type without a name
// means the default entity.
func setQuota(entity, quota string, value float64) *kmsg.AlterClientQuotasRequest {
	entry := kmsg.AlterClientQuotasRequestEntry{Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: quota, Value: value}}}
	for part := range strings.FieldsSeq(entity) {
		kind, name := splitConfig(part)
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
	}
	return &kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
}

func removeQuota(entity, quota string) kmsg.Request {
	req := setQuota(entity, quota, 0)
	req.Entries[0].Ops[0].Remove = true
	return req
}

// describeQuotas returns a request for the quotas of an entity. The name * matches any name.
func describeQuotas(entity string, strict bool) kmsg.Request {
	req := &kmsg.DescribeClientQuotasRequest{Version: 1, Strict: strict}
	for part := range strings.FieldsSeq(entity) {
		var c kmsg.DescribeClientQuotasRequestComponent
		switch c.EntityType, c.Match = splitConfig(part); {
		case c.Match == nil:
			c.MatchType = kmsg.QuotasMatchTypeDefault
		case *c.Match == "*":
			c.MatchType, c.Match = kmsg.QuotasMatchTypeAny, nil
		}
		req.Components = append(req.Components, c)
	}
	return req
}

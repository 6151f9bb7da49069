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
	checked := limit("client-id=checked", produceRate, 1000)
	checked.ValidateOnly = true
	keyTwice, entityTwice, mixed := limit("client-id=x", produceRate, 1), limit("user=twice", produceRate, 1), limit("client-id=good", fetchRate, 5)
	keyTwice.Entries[0].Ops = slices.Repeat(keyTwice.Entries[0].Ops, 2)
	entityTwice.Entries = slices.Repeat(entityTwice.Entries, 2)
	mixed.Entries = append(mixed.Entries, limit("client-id=bad", fetchRate, -5).Entries...)
	matching := func(how kmsg.QuotasMatchType, name *string) kmsg.Request {
		return &kmsg.DescribeClientQuotasRequest{Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", MatchType: how, Match: name}}}
	}
	return []Case{
		{Name: "DescribeClientQuotas while there are none", Ask: asked(limits("", false))},
		{Name: "a quota of a client", Ask: asked(limit("client-id=app", produceRate, 1000), to(2, limits("client-id=app", true)))},
		{Name: "a second quota of a client", Ask: asked(to(3, version(0, limit("client-id=app", "request_percentage", 12.5))), limits("client-id=app", true))},
		{Name: "a quota of every client", Ask: asked(limit("client-id", fetchRate, 1e12), limits("client-id", true))},
		{Name: "a quota of a user", Ask: asked(limit("user=ann", mutationRate, 0.5), limits("user=ann", true))},
		{Name: "a quota of a user's client", Ask: asked(limit("user=ann client-id=app", produceRate, 7), limits("client-id=app user=ann", true))},
		{Name: "a quota of a client that is called <default>", Ask: asked(limit("user=bob client-id=<default>", produceRate, 7), limits("user=bob client-id", true))},
		{Name: "DescribeClientQuotas, strictly and not", Ask: asked(limits("user=ann", true), limits("user=ann", false))},
		{Name: "DescribeClientQuotas of any client", Ask: asked(limits("client-id=*", true))},
		{Name: "DescribeClientQuotas of everything", Ask: asked(limits("", false), limits("", true))},
		{Name: "DescribeClientQuotas of an unknown type", Ask: asked(limits("planet=*", false))},
		{Name: "DescribeClientQuotas of the same type twice", Ask: asked(limits("user=ann user=bob", false))},
		{Name: "DescribeClientQuotas of an address and a user", Ask: asked(limits("ip=* user=*", false))},
		{Name: "DescribeClientQuotas with matches that make no sense", Ask: asked(matching(0, nil), matching(1, new("ann")), matching(2, new("ann")), matching(7, nil))},
		{Name: "AlterClientQuotas, to be checked only", Ask: asked(checked, limits("client-id=checked", true))},
		{Name: "a quota that is removed, twice", Ask: asked(lift("client-id", fetchRate), lift("client-id", fetchRate), limits("client-id", true))},
		{Name: "a quota of 0, and below", Ask: asked(limit("client-id=x", produceRate, 0), limit("client-id=x", produceRate, -1))},
		{Name: "a quota of half a byte, and of too many", Ask: asked(limit("client-id=x", produceRate, 1.5), limit("client-id=x", produceRate, 1e30))},
		{Name: "a quota that nobody knows", Ask: asked(limit("client-id=x", "joy", 1))},
		{Name: "a quota that nobody knows, removed", Ask: asked(lift("client-id=x", "joy"))},
		{Name: "a quota of nobody, and of an unknown type", Ask: asked(limit("", produceRate, 1), limit("planet=x", produceRate, 1))},
		{Name: "a quota of an empty name", Ask: asked(limit("user=", produceRate, 1))},
		{Name: "a quota of an address", Ask: asked(limit("ip=127.0.0.2", "connection_creation_rate", 100), limits("ip=*", true))},
		{Name: "quotas that do not fit an address", Ask: asked(
			limit("ip", produceRate, 1), limit("user=x", "connection_creation_rate", 1), limit("ip user=x", "connection_creation_rate", 1))},
		{Name: "the same quota twice", Ask: asked(keyTwice)},
		{Name: "quotas of the same user twice", Ask: asked(entityTwice)},
		{Name: "a good quota beside a bad one", Ask: asked(mixed, limits("client-id=good", true))},
	}
}

// throttles exceed by a little what a quota allows in ten seconds, so that the delays are short.
func throttles() []Case {
	const me = "client-id=" + clientID
	greedy := extend("limited", 16)
	greedy.ValidateOnly = true
	return []Case{
		{Name: "produce beyond the quota", Timed: true, Given: asked(createTopics(placed("limited", on{3})), limit(me, produceRate, 10_000)),
			Ask: asked(to(3, write("limited", batchtest.NewBatch(strings.Repeat("x", 110_000)))))},
		{Name: "fetch beyond the quota", Given: asked(lift(me, produceRate), limit(me, fetchRate, 10_000)), Ask: asked(to(3, read("limited", 0, -1)))},
		{Name: "fetch once the quota is gone", Given: asked(lift(me, fetchRate)), Ask: asked(to(3, read("limited", 0, -1)))},
		{Name: "partitions beyond the quota", Given: asked(limit(me, mutationRate, 1)), Ask: asked(greedy, greedy, lift(me, mutationRate))},
	}
}

// limit sets a quota. The entity is words of the form type=name, or the type alone for its default.
func limit(entity, quota string, value float64) *kmsg.AlterClientQuotasRequest {
	entry := kmsg.AlterClientQuotasRequestEntry{Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: quota, Value: value}}}
	for part := range strings.FieldsSeq(entity) {
		kind, name := pair(part)
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
	}
	return &kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
}

func lift(entity, quota string) kmsg.Request {
	req := limit(entity, quota, 0)
	req.Entries[0].Ops[0].Remove = true
	return req
}

// limits asks for the quotas of an entity, in which the name * matches any.
func limits(entity string, strict bool) kmsg.Request {
	req := &kmsg.DescribeClientQuotasRequest{Version: 1, Strict: strict}
	for part := range strings.FieldsSeq(entity) {
		var c kmsg.DescribeClientQuotasRequestComponent
		switch c.EntityType, c.Match = pair(part); {
		case c.Match == nil:
			c.MatchType = kmsg.QuotasMatchTypeDefault
		case *c.Match == "*":
			c.MatchType, c.Match = kmsg.QuotasMatchTypeAny, nil
		}
		req.Components = append(req.Components, c)
	}
	return req
}

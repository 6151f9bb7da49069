package answers

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Case is a question to a cluster.
type Case struct {
	Name  string
	Stop  int32          // a broker that is shut down first, for good
	Given []kmsg.Request // what comes before; each must succeed
	Ask   []kmsg.Request // what is compared
	Timed bool           // whether an answer comes at once is compared, too
	Vague []string       // fields that no two clusters agree on; only whether they are set is compared
}

// An awaited request stands among the given ones. It is repeated until its answer has these words.
type awaited struct {
	kmsg.Request
	words string
}

// An addressed request goes to that broker. All others go to broker 1.
type addressed struct {
	kmsg.Request
	broker int32
}

func to(broker int32, req kmsg.Request) kmsg.Request { return addressed{req, broker} }

// addressee undoes to.
func addressee(req kmsg.Request) (int32, kmsg.Request) {
	if a, ok := req.(addressed); ok {
		return a.broker, a.Request
	}
	return 1, req
}

// asked lists requests of different types.
func asked(reqs ...kmsg.Request) []kmsg.Request { return reqs }

// A Subject is a file of cases.
type Subject struct {
	Name  string
	Cases []Case
}

// subjects returns every case in the order in which they are asked. The first ones are about what
// only a new cluster does, and the last ones leave it with two brokers.
func subjects() []Subject {
	return []Subject{
		{"groups", groups()}, {"offsets", offsets()}, {"topics", topics()}, {"produce", produce()}, {"fetch", fetch()}, {"admin", admin()},
		{"transactions", transactions()}, {"isolation", isolation()}, {"transaction_admin", transactionAdmin()},
		{"cluster", cluster()}, {"configs", configs()}, {"absent", absent()}, {"quotas", quotas()},
		{"replicas", replicas()}, {"moves", moves()}, {"outage", outage()},
	}
}

// Config is what brokers must be told, under Kafka's names, before they are asked.
var Config = []string{
	"group.initial.rebalance.delay.ms=0", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1",
	"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms=200", "auto.leader.rebalance.enable=false",
	"replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
}

// Racks are the racks of brokers 1, 2 and 3.
var Racks = []string{"a", "b", "c"}

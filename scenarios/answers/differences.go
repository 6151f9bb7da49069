package answers

// differences are the cases in which brokersim answers otherwise than Kafka, and why that may stay.
var differences = map[string]string{
	"CreateTopics":                                      "it lists the configs that it has: nothing is tiered, throttled or compressed again",
	"DescribeConfigs of min.insync.replicas":            "Kafka makes this one a dynamic config of the cluster from the start; here it is one once it is set",
	"DescribeConfigs of a config that the topic has":    "the brokers' default is listed, too; Kafka leaves it out where it was given in hours",
	"IncrementalAlterConfigs with an unknown operation": "Kafka fails, and says nothing of the reason",
	"an idempotent producer that repeats itself":        "Kafka sells the newest record's own time as the time of the append",
	"a batch with fewer records than it says":           "it names the record that is missing",

	"OffsetCommit of a member that nobody knows": "in a group that never had members its generation is refused, not its id; a client joins again after both",

	"InitProducerID of a zombie, in its successor's transaction": "the zombie is fenced at once; Kafka lets it abort its successor's transaction first",
	"fetch behind the last stable offset":                        "it waits, as at that offset; Kafka gives the same empty answer at once, and the client spins",
	"fetch one batch of two aborted transactions":                "only those are listed that touch what is returned; Kafka goes on to the next entry of its offset index",
}

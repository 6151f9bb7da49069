package answers

// differences are the cases in which brokersim answers otherwise than Kafka, and why that may stay.
var differences = map[string]string{
	"CreateTopics":                                      "it lists the topic configs of Kafka 4.4, and min.insync.replicas as a default",
	"DescribeConfigs of min.insync.replicas":            "Kafka makes this one a dynamic config of the cluster from the start; here it is one once it is set",
	"DescribeConfigs of a config that the topic has":    "the brokers' default is listed, too; Kafka leaves it out where it was given in hours",
	"IncrementalAlterConfigs with an unknown operation": "Kafka fails, and says nothing of the reason",
	"an idempotent producer that repeats itself":        "Kafka sells the newest record's own time as the time of the append",
	"a batch with fewer records than it says":           "it names the record that is missing",

	"InitProducerID of a zombie, in its successor's transaction": "the zombie is fenced at once; Kafka lets it abort its successor's transaction first",
	"fetch behind the last stable offset":                        "it waits, as at that offset; Kafka gives the same empty answer at once, and the client spins",
	"fetch one batch of two aborted transactions":                "only those are listed that touch what is returned; Kafka goes on to the next entry of its offset index",

	"ApiVersions":               "it lists the versions of Kafka 4.4, and only the requests and features that it has",
	"DescribeQuorum":            "brokers are listed as observers; in the recorded cluster each broker is a voter itself",
	"StreamsGroupDescribe":      "it is refused in an answer; Kafka 4.1 does not list the request, and hangs up",
	"AlterUserSCRAMCredentials": "a password is refused, since nobody can log in with it; Kafka stores it",

	"a broker's config that nobody knows":       "it is refused, which shows a typing error; Kafka stores it for plugins",
	"DescribeConfigs of a group":                "none are listed: they belong to group protocols that are missing",
	"IncrementalAlterConfigs of a group":        "it is refused; Kafka stores it, without an effect on classic groups",
	"DescribeConfigs of a subscription":         "none are listed: it collects no metrics of clients",
	"IncrementalAlterConfigs of a subscription": "it is refused; Kafka stores it, without an effect unless a plugin takes the metrics",

	"a cancel of a move that changed the order": "the old order comes back, and so the preferred leader; Kafka has forgotten it",
	"CreatePartitions during a move":            "further partitions have as many replicas as the move's target; Kafka counts those that are leaving, too",
	"a move in which a fenced broker stays":     "it completes, as from Kafka 4.3 on (KAFKA-19975); 4.1 waits for that broker",

	"fetch beyond the quota":                             "a single batch of more than ten seconds' worth is sent, and the next fetch waits; Kafka withholds the batch",
	"Metadata of a partition whose only replica is down": "a write to it is refused without a hint; Kafka's has an epoch but no leader, so a client asks for metadata after both",
}

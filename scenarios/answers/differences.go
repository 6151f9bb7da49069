package answers

// differences lists the cases in which brokersim deliberately responds differently from Kafka, each with a description.
// docs/comparison.md repeats the list.
var differences = map[string]string{
	"CreateTopics":                                      "brokersim reports min.insync.replicas as a default, Kafka as a dynamic cluster config",
	"DescribeConfigs of min.insync.replicas":            "Kafka makes it a dynamic cluster config from the start; in brokersim it becomes one when it is first set",
	"DescribeConfigs of a config that the topic has":    "brokersim also lists the broker default; Kafka omits that default if it was configured in hours",
	"IncrementalAlterConfigs with an unknown operation": "brokersim explains the error; Kafka fails without giving a reason",
	"an idempotent producer that repeats itself":        "for a duplicate batch, Kafka returns the last record's timestamp as `LogAppendTime`; brokersim does not",
	"a batch with fewer records than it says":           "brokersim's error names the missing record",

	"InitProducerID of a zombie, in its successor's transaction": "brokersim fences the zombie immediately; Kafka first lets it abort its successor's transaction",
	"fetch beyond the last stable offset":                        "the fetch waits, as it does at the last stable offset; Kafka returns the same empty response immediately, so the client polls in a busy loop",
	"fetch one batch of two aborted transactions":                "brokersim lists only the aborted transactions that overlap the returned records; Kafka lists them up to the next entry of its offset index",

	"ApiVersions":          "brokersim lists only the features that it supports, and [other requests](#requests)",
	"DescribeQuorum":       "brokers are listed as observers; in the recorded Kafka cluster every broker is also a voter",
	"UnregisterController": "brokersim rejects every id as unsupported, because its coordinator nodes are fixed; Kafka first checks that the id is registered",

	"a broker's config that nobody knows":       "brokersim rejects the unknown config, which reveals typos; Kafka stores it for plugins",
	"DescribeConfigs of a subscription":         "no configs are listed, because brokersim does not collect client metrics",
	"IncrementalAlterConfigs of a subscription": "brokersim rejects the change; Kafka stores it, but it has no effect unless a plugin receives the metrics",

	"a cancel of a move that changed the order": "brokersim restores the original replica order, and with it the preferred leader; Kafka does not remember that order",
	"a move back to the old replicas":           "the reassignment completes; Kafka keeps waiting for the fenced replica that it is both adding and removing",
	"CreatePartitions during a move":            "new partitions get as many replicas as the reassignment's target; Kafka also counts the replicas that are being removed",

	"fetch beyond the quota":                             "brokersim sends a single batch that exceeds ten seconds of quota, and delays the next fetch; Kafka withholds the batch",
	"Metadata of a partition whose only replica is down": "brokersim rejects a write to the partition without a leader hint; Kafka's hint has an epoch but no leader, so the client refreshes its metadata in both cases",

	// KIP-848 groups
	"a static consumer joins again with its member id": "brokersim accepts it, because a join that was relayed to the coordinator can be retried; Kafka responds with UNRELEASED_INSTANCE_ID",

	// Share groups
	"ShareFetch of a group that does not exist":                   "brokersim creates the state of the share partition at the first fetch; Kafka responds with UNKNOWN_SERVER_ERROR",
	"records that fail repeatedly are delivered in smaller parts": "after a session is closed, brokersim delivers its released records first; the recorded Kafka delivered later ones first, probably while it stored the release",
	"DescribeShareGroupOffsets while records are acquired":        "brokersim reports the start offset from the first fetch on; Kafka from the first acknowledgement on",
	"DescribeShareGroupOffsets after an accept at the start":      "brokersim reports the new start offset; Kafka reports the one from before the last acknowledgement",
	"ShareFetch after AlterShareGroupOffsets":                     "brokersim delivers from the new start offset; Kafka's leader continues with the state that it had before",
}

package main

const (
	death   = "Failover/by=death/client="
	silence = "Failover/by=silence/client=tuned"
	rf3     = "brokersim-rf3"
)

// quotes are the figures that documents can name. A ratio must be that of a target or of its limit.
var quotes = withTableQuotes(map[string]quote{
	"start":            {figure{"Start", "ms/start"}, millis},
	"edit":             {figure{edit + "brokersim", "cpu-ms/edit"}, millis},
	"edit-kfake":       ratioQuote("cpu-ms/edit", edit, "brokersim", "kfake"),
	"death":            {figure{death + "tuned", "p50-ms"}, millis},
	"death-noticed":    {figure{death + "tuned", "notice-ms"}, millis},
	"death-fenced":     {figure{death + "tuned", "fencing-to-ack-p50-ms"}, millis},
	"death-default":    {figure{death + "default", "p50-ms"}, millis},
	"silence":          {figure{silence, "p50-ms"}, millis},
	"silence-fenced":   {figure{silence, "fencing-to-ack-p50-ms"}, millis},
	"power-loss":       {figure{"Failover/by=power-loss/client=tuned", "p50-ms"}, millis},
	"coordinator-lost": {figure{"CoordinatorFailover", "during/normal"}, withUnit("times")},
	"rebalance":        {figure{"Rebalance/members=1000/partitions=1000", "last-join-to-assigned-p50-ms"}, millis},
	"offset-commits":   {figure{"OffsetCommit/members=64/rf=3", "commits/s"}, formatTwoDigits},
	"member-crash":     {figure{"MemberCrash", "excess-max-ms"}, millis},
	"txns":             {figure{"Transactions/version=2/partitions=1", "txns/s"}, formatTwoDigits},
	"txns-spread":      {figure{"Transactions/version=2/partitions=10", "txns/s"}, formatTwoDigits},
	"watch":            {figure{watch + "3", "p50-ms"}, millis},
	"watch-many":       {figure{watch + "10000", "p50-ms"}, millis},
	"idle-hour":        {figure{idleHour + "cluster", "ns/op"}, nanos},
	"idle-timers":      ratioQuote("ns/op", idleHour, "cluster", "timers"),
	"idle-core":        {figure{"IdleCluster", "%core"}, withUnit("%")},
	"many-created":     {figure{many + "10000", "create-ms"}, millis},
	"many-rate":        ratioQuote("records/s", many, "10000", "10"),
	"recovery":         {figure{"Recovery", "recovery/reading"}, withUnit("times")},
	"recovery-clean":   {figure{"Recovery", "clean-ms"}, millis},
	"fsync":            {figure{"Fsync/on=log/producers=1", "x-raw"}, formatTwoDigits},
	"fsync-shared":     {figure{"Fsync/on=log/producers=64", "x-raw"}, formatTwoDigits},
	"fsync-rf1":        {figure{"Fsync/on=cluster/rf=1/producers=64", "x-raw"}, formatTwoDigits},
	"fsync-rf3":        {figure{"Fsync/on=cluster/rf=3/producers=64", "x-raw"}, formatTwoDigits},
	"compact-tenth":    {figure{"Compaction/keys=10%", "MB/s"}, withUnit("MB/s")},
	"compact-all":      {figure{"Compaction/keys=all", "MB/s"}, withUnit("MB/s")},

	"rate-rf1-kfake":     ratioQuote("records/s", produce+"used/system=", "brokersim-rf1", "kfake"),
	"rate-rf1-kfake-new": ratioQuote("records/s", produce+"new/system=", "brokersim-rf1", "kfake"),
	"rate-kfake":         ratioQuote("records/s", produce+"used/system=", rf3, "kfake"),
	"rate-kfake-new":     ratioQuote("records/s", produce+"new/system=", rf3, "kfake"),
	"rate-nats":          ratioQuote("records/s", replicated+"memory/system=", rf3, "nats-r3"),
	"rate-disk-kfake":    ratioQuote("records/s", onDisk, rf3, "kfake"),
	"rate-disk-nats":     ratioQuote("records/s", replicated+"disk/system=", rf3, "nats-r3"),
	"rate-disk-kafka":    ratioQuote("records/s", replicated+"disk/system=", rf3, "kafka-rf3"),
	"txns-kfake":         ratioQuote("txns/s", txnSmall+"memory/system=", rf3, "kfake"),
	"txns-large-kfake":   ratioQuote("txns/s", txnLarge+"memory/system=", rf3, "kfake"),
	"txns-large-kafka":   ratioQuote("txns/s", txnLarge+"disk/system=", rf3, "kafka-rf3"),
	"txns-kafka":         ratioQuote("txns/s", txnSmall+"disk/system=", rf3, "kafka-rf3"),
	"ack":                {figure{acks + rf3, "p50-us"}, micros},
	"ack-disk":           {figure{acksDisk + rf3, "p50-us"}, micros},
	"ack-disk-p99":       {figure{acksDisk + rf3, "p99-us"}, micros},
	"ack-kfake":          {figure{"AckInTurns/system=" + rf3, "x-kfake"}, withUnit("times")},
	"ack-nats":           ratioQuote("p50-us", acks, rf3, "nats-r3"),
	"ack-disk-nats":      ratioQuote("p50-us", acksDisk, rf3, "nats-r3"),
	"ack-disk-kafka":     ratioQuote("p99-us", acksDisk, rf3, "kafka-rf3"),
	"crash-seen":         {figure{failover + rf3, "ms/failover"}, millis},
	"crash-unseen":       {figure{failover + rf3 + "-unseen", "ms/failover"}, millis},
	"crash-kafka":        {figure{failover + "kafka-rf3", "ms/failover"}, millis},
	"crash-nats":         {figure{failover + "nats-r3", "ms/failover"}, millis},

	"txns-many-kfake":     ratioQuote("txns/s", txnMany+"memory/system=", rf3, "kfake"),
	"txns-many-kafka":     ratioQuote("txns/s", txnMany+"disk/system=", rf3, "kafka-rf3"),
	"txn-kafka":           {figure{txnSmall + "disk/system=kafka-rf3", "p50-us"}, micros},
	"tool-produced":       {figure{toolsOn + rf3, "produced/s"}, formatTwoDigits},
	"tool-produced-kafka": {figure{toolsOn + "kafka-rf3", "produced/s"}, formatTwoDigits},
	"tool-produced-ratio": ratioQuote("produced/s", toolsOn, rf3, "kafka-rf3"),
	"tool-consumed":       {figure{toolsOn + rf3, "consumed/s"}, formatTwoDigits},
	"tool-consumed-kafka": {figure{toolsOn + "kafka-rf3", "consumed/s"}, formatTwoDigits},
	"tool-consumed-ratio": ratioQuote("consumed/s", toolsOn, rf3, "kafka-rf3"),
	"join":                {figure{"ConsumerGroupJoin/system=brokersim-rf1", "intervals/join"}, formatTwoDigits},
	"join-kfake":          {figure{"ConsumerGroupJoin/system=kfake", "intervals/join"}, formatTwoDigits},
	"share":               {figure{shareGroup + "share/system=" + rf3, "records/s"}, formatTwoDigits},
	"share-kfake":         {figure{shareGroup + "share/system=kfake", "records/s"}, formatTwoDigits},
	"share-classic":       ratioQuote("records/s", shareGroup, "share/system="+rf3, "classic/system="+rf3),
	"share-classic-kfake": ratioQuote("records/s", shareGroup, "share/system=kfake", "classic/system=kfake"),
	"share-2000":          ratioQuote("records/s", shareGroup, "share-2000/system="+rf3, "classic/system="+rf3),
	"share-2000-kfake":    ratioQuote("records/s", shareGroup, "share-2000/system=kfake", "classic/system=kfake"),
	"exec-go":             ratioQuote("ns/op", "Run/with=", "Exec", "Go"),
	"search":              {figure{"Explore", "ns/op"}, nanos},
	"create-disk":         {figure{"CreateOnDisk", "create-ms"}, millis},
	"create-disk-records": {figure{"CreateOnDisk", "first-records-ms"}, millis},
})

// withTableQuotes adds the cells of the tables about compression and consuming. Their names are like "snappy-kfake",
// "snappy-validation" and "old-10-disk-kfake".
func withTableQuotes(quotes map[string]quote) map[string]quote {
	for _, codec := range codecs {
		quotes[codec+"-kfake"] = ratioQuote("records/s", compressedOn(codec, "memory"), rf3, "kfake")
		quotes[codec+"-kafka"] = ratioQuote("records/s", compressedOn(codec, "disk"), rf3, "kafka-rf3")
	}
	for _, codec := range append([]string{"gzip"}, codecs...) {
		quotes[codec+"-validation"] = quote{figure{"ValidateCompressed/codec=" + codec, "x-decompression"}, withUnit("times")}
	}
	for _, c := range consumeRatios() {
		name := c.from + "-" + c.consumers + "-" + c.storage
		quotes[name] = quote{figure{c.benchmark() + rf3, "records/s"}, formatTwoDigits}
		quotes[name+"-"+c.system] = ratioQuote("records/s", c.benchmark(), rf3, c.system)
	}
	return quotes
}

// ratioQuote quotes the ratio of the benchmark both+of to the benchmark both+over.
func ratioQuote(unit, both, of, over string) quote {
	return quote{figure{both + of, unit}.over(figure{both + over, unit}), withUnit("times")}
}

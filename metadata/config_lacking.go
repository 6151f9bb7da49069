package metadata

import "strings"

// lackingConfigs are names that Kafka has, or had in version 3, and configDefs has not. They serve only
// to tell somebody who sets one that it is no typing error.
var lackingConfigs = map[ConfigScope][]string{
	TopicScope: strings.Fields(`
		compression.gzip.level compression.lz4.level compression.zstd.level file.delete.delay.ms local.retention.bytes
		local.retention.ms message.downconversion.enable message.format.version message.timestamp.difference.max.ms preallocate
		remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable
		segment.jitter.ms`),
	BrokerScope: strings.Fields(`
		add.partitions.to.txn.retry.backoff.max.ms add.partitions.to.txn.retry.backoff.ms advertised.listeners
		alter.config.policy.class.name alter.log.dirs.replication.quota.window.num
		alter.log.dirs.replication.quota.window.size.seconds authorizer.class.name background.threads broker.id broker.rack
		client.quota.callback.class compression.gzip.level compression.lz4.level compression.zstd.level
		connection.failed.authentication.delay.ms connections.max.idle.ms connections.max.reauth.ms controlled.shutdown.enable
		controller.listener.names controller.quota.window.num controller.quota.window.size.seconds controller.socket.timeout.ms
		create.topic.policy.class.name delete.records.purgatory.purge.interval.requests delete.topic.enable
		early.start.listeners fetch.max.bytes fetch.purgatory.purge.interval.requests group.coordinator.append.linger.ms
		group.coordinator.rebalance.protocols group.coordinator.threads initial.broker.registration.timeout.ms
		inter.broker.listener.name inter.broker.protocol.version kafka.metrics.polling.interval.secs kafka.metrics.reporters
		listener.security.protocol.map listeners log.cleaner.enable log.cleaner.io.buffer.load.factor log.cleaner.io.buffer.size
		log.cleaner.io.max.bytes.per.second log.cleaner.threads log.dir log.dir.failure.timeout.ms log.dirs
		log.flush.offset.checkpoint.interval.ms log.flush.scheduler.interval.ms log.flush.start.offset.checkpoint.interval.ms
		log.local.retention.bytes log.local.retention.ms log.message.format.version log.preallocate log.retention.hours
		log.retention.minutes log.roll.hours log.roll.jitter.hours log.roll.jitter.ms log.segment.delete.delay.ms
		max.connection.creation.rate max.connections max.connections.per.ip max.connections.per.ip.overrides
		max.incremental.fetch.session.cache.slots max.request.partition.size.limit metadata.max.idle.interval.ms
		metadata.max.retention.bytes metadata.max.retention.ms metric.reporters metrics.num.samples metrics.recording.level
		metrics.sample.window.ms node.id num.io.threads num.network.threads num.recovery.threads.per.data.dir
		num.replica.alter.log.dirs.threads num.replica.fetchers offsets.commit.timeout.ms offsets.load.buffer.size
		offsets.topic.compression.codec offsets.topic.segment.bytes principal.builder.class process.roles
		producer.purgatory.purge.interval.requests queued.max.request.bytes queued.max.requests quota.window.num
		quota.window.size.seconds remote.fetch.max.wait.ms remote.list.offsets.request.timeout.ms replica.fetch.backoff.ms
		replica.fetch.min.bytes replica.fetch.response.max.bytes replica.high.watermark.checkpoint.interval.ms
		replica.socket.receive.buffer.bytes replica.socket.timeout.ms replication.quota.window.num
		replication.quota.window.size.seconds request.timeout.ms security.inter.broker.protocol security.providers
		share.fetch.purgatory.purge.interval.requests socket.connection.setup.timeout.max.ms socket.connection.setup.timeout.ms
		socket.listen.backlog.size socket.receive.buffer.bytes socket.send.buffer.bytes telemetry.max.bytes
		transaction.state.log.load.buffer.size transaction.state.log.segment.bytes transaction.two.phase.commit.enable`),
}

// lackingFamilies begin the names of brokers' configs for whole parts of Kafka that are missing.
var lackingFamilies = strings.Fields(`
	controller.quorum. delegation.token. group.consumer. group.share. group.streams. listener.name. metadata.log.
	remote.log. sasl. share.coordinator. ssl. zookeeper.`)

// clientConfigs are those that only Kafka's producer and consumer have.
var clientConfigs = strings.Fields(`
	acks allow.auto.create.topics auto.commit.interval.ms auto.offset.reset batch.size bootstrap.servers buffer.memory
	check.crcs client.dns.lookup client.id client.rack default.api.timeout.ms delivery.timeout.ms enable.auto.commit
	enable.idempotence enable.metrics.push exclude.internal.topics fetch.max.wait.ms fetch.min.bytes group.id
	group.instance.id group.protocol group.remote.assignor heartbeat.interval.ms interceptor.classes isolation.level
	key.deserializer key.serializer linger.ms max.block.ms max.in.flight.requests.per.connection max.partition.fetch.bytes
	max.poll.interval.ms max.poll.records max.request.size metadata.max.age.ms metadata.max.idle.ms
	metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy partition.assignment.strategy
	partitioner.adaptive.partitioning.enable partitioner.availability.timeout.ms partitioner.class partitioner.ignore.keys
	receive.buffer.bytes reconnect.backoff.max.ms reconnect.backoff.ms retries retry.backoff.max.ms retry.backoff.ms
	security.protocol send.buffer.bytes session.timeout.ms share.acknowledgement.mode transaction.timeout.ms
	transactional.id value.deserializer value.serializer`)

// configsInstead names what does the job of a lacking config.
var configsInstead = map[string]string{
	"log.retention.hours":   "log.retention.ms",
	"log.retention.minutes": "log.retention.ms",
	"log.roll.hours":        "log.roll.ms",
	"broker.rack":           "the cluster's racks",
	"log.dir":               "the cluster's data directory",
	"log.dirs":              "the cluster's data directory",
	"listeners":             "the cluster's ports and listeners",
	"advertised.listeners":  "the host that the cluster advertises",
}

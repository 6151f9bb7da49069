// Package kafka checks brokersim's files with Apache Kafka's own programs: a cluster writes
// everything that it can to a DataDir, is stopped or killed, and Kafka's DumpLogSegments reads
// each segment and index and must not complain.
//
// It needs Java 17, and Maven to fetch Kafka's jars once (or KAFKA_CLASSPATH, which names them).
// Without these its tests say so and are skipped. Run it with
//
//	make dump-check
//
// written_test.go fills a cluster, tools_test.go runs Kafka's tools and recognises their
// complaints, and dump_test.go puts the two together.
//
// answers_test.go starts a real Kafka of three nodes and asks it what scenarios/answers asks brokersim.
// operator_test.go runs the tools that administer a cluster, and every_call_test.go Java's Admin.
// pricing_test.go runs Java's transactional producer and Kafka Streams against a cluster, and
// transactions_test.go runs kafka-transactions and kafka-features.
package kafka

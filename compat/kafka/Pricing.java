import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

/**
 * The program of the Go package pricing, written with Kafka's Java clients.
 * Usage: Pricing producer BROKERS, or Pricing streams DIRECTORY BROKERS.
 */
public class Pricing {
    static final Scanner answers = new Scanner(System.in);
    static final Map<String, Object> MEMBER = Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 200, "max.poll.records", 10);

    public static void main(String[] args) {
        if (args[0].equals("streams")) streams(args[1], args[2]);
        else producer(args[1]);
    }

    static boolean commit() {
        System.out.println("commit?");
        return answers.nextBoolean();
    }

    static void producer(String brokers) {
        var config = new HashMap<>(MEMBER);
        config.putAll(Map.of("bootstrap.servers", brokers, "transactional.id", "pricing", "group.id", "pricing",
            "enable.auto.commit", false, "auto.offset.reset", "earliest", "isolation.level", "read_committed"));
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        producer.initTransactions();
        consumer.subscribe(List.of("orders"));
        while (true) {
            var orders = consumer.poll(Duration.ofMillis(100));
            if (orders.isEmpty()) continue;
            producer.beginTransaction();
            try {
                for (var order : orders) producer.send(new ProducerRecord<>("priced", order.key(), "priced " + order.value()));
                producer.flush();
                producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                if (commit()) {
                    producer.commitTransaction();
                    continue;
                }
            } catch (KafkaException e) {
                e.printStackTrace(); // if the error is fatal, the abort throws too
            }
            producer.abortTransaction();
            consumer.committed(consumer.assignment()).forEach((partition, at) -> consumer.seek(partition, at == null ? 0 : at.offset()));
        }
    }

    /** Kafka Streams aborts the transaction when a stream thread fails. */
    static class Abort extends RuntimeException {}

    static int sent;

    /** Counts each order in a store, so that an aborted count that is restored from the changelog shows in the output. */
    static void streams(String directory, String brokers) {
        var builder = new StreamsBuilder();
        KStream<String, String> priced = builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
            .groupByKey()
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("seen")).withCachingDisabled())
            .toStream()
            .mapValues((order, times) -> "priced ".repeat(times.intValue()) + order);
        priced.to("priced", Produced.with(Serdes.String(), Serdes.String()));
        priced.foreach((order, price) -> {
            if (++sent % 10 == 0 && !commit()) throw new Abort();
        });

        var config = new Properties();
        config.putAll(MEMBER);
        config.putAll(Map.of("bootstrap.servers", brokers, "application.id", "pricing", "state.dir", directory,
            "processing.guarantee", "exactly_once_v2", "replication.factor", 3, "commit.interval.ms", 1, "transaction.timeout.ms", 60000));
        // After a broker is killed, the assignor waits for its admin client to time out, by default for a minute.
        config.putAll(Map.of("admin.default.api.timeout.ms", 3000, "admin.request.timeout.ms", 3000));
        var streams = new KafkaStreams(builder.build(), config);
        streams.setUncaughtExceptionHandler(e -> {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof Abort) return StreamThreadExceptionResponse.REPLACE_THREAD;
            }
            e.printStackTrace();
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }
}

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.AppInfoParser;

/** Usage: Java.java BOOTSTRAP TOPIC GROUP. Produces until standard input ends, while two group members consume. */
public class Java {
    static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    static final Set<String> acked = ConcurrentHashMap.newKeySet();
    static final Map<String, Set<String>> places = new ConcurrentHashMap<>();
    static volatile boolean ending, done;
    static String bootstrap, topic, group;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0]; topic = args[1]; group = args[2];
        var readers = new ArrayList<Thread>();
        for (var i = 0; i < 2; i++) readers.add(start(Java::read));
        var writers = CODECS.stream().map(codec -> start(() -> write(codec))).toList();
        while (System.in.read() >= 0) { }
        ending = true;
        for (var t : writers) t.join();
        for (long left = missing(), since = System.nanoTime(); left > 0 && System.nanoTime() - since < 30e9; Thread.sleep(100)) {
            if (missing() < left) { left = missing(); since = System.nanoTime(); }
        }
        done = true;
        for (var t : readers) t.join();
        System.out.printf("kafka-clients %s codecs=%s acked=%d read=%d lost=%d doubled=%d%n", AppInfoParser.getVersion(), String.join(",", CODECS),
            acked.size(), places.size(), missing(), places.values().stream().mapToInt(at -> at.size() - 1).sum());
    }

    static Thread start(Runnable r) {
        var t = new Thread(r);
        t.start();
        return t;
    }

    static long missing() { return acked.stream().filter(value -> !places.containsKey(value)).count(); }

    static void write(String codec) {
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap, "compression.type", codec, "linger.ms", 5);
        try (var p = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (var i = 0; !ending; i++) {
                var value = codec + " " + i + " pizza".repeat(50);
                p.send(new ProducerRecord<>(topic, value, value), (at, failed) -> { if (failed == null) acked.add(value); });
                if (i % 10 == 9) Thread.sleep(10);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    static void read() {
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", group, "auto.offset.reset", "earliest",
            "session.timeout.ms", 6000, "heartbeat.interval.ms", 500);
        try (var c = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            c.subscribe(List.of(topic));
            while (!done) {
                for (var r : c.poll(Duration.ofMillis(100))) {
                    places.computeIfAbsent(r.value(), v -> ConcurrentHashMap.newKeySet()).add(r.partition() + "@" + r.offset());
                }
            }
        }
    }
}

package brokersim;

import static org.apache.kafka.common.test.JaasUtils.*;

import java.nio.file.Path;
import java.util.*;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;

/** Translates the cluster that a test asks for into the flags of "brokersim up". */
final class Flags {
    /** The listener that tests use. */
    static final String CLIENTS = "CLIENTS";
    /** The listener on which the stubs of brokers read metadata and ACLs. It has neither SASL nor TLS. */
    static final String STUBS = "stubs";

    private Flags() { }

    static boolean hasSasl(ClusterConfig config) { return config.brokerSecurityProtocol().name.startsWith("SASL_"); }

    static boolean hasTls(ClusterConfig config) { return config.brokerSecurityProtocol().name.endsWith("SSL"); }

    /** Kafka's test kit turns the authorizer on for every cluster with SASL. */
    static boolean hasAuthorizer(ClusterConfig config) {
        return hasSasl(config) || config.serverProperties().containsKey("authorizer.class.name");
    }

    /** Throws an IllegalArgumentException if brokersim has no such cluster. */
    static List<String> of(ClusterConfig config, Path certificates) {
        List<String> flags = new ArrayList<>(List.of("--brokers=" + config.numBrokers(), "--coordinators=" + config.numControllers(),
            "--listener=" + STUBS + "=127.0.0.1"));
        Map<String, String> configs = new TreeMap<>(config.serverProperties());
        flags.addAll(security(config, configs, certificates));
        flags.addAll(racks(config));
        config.features().forEach((feature, level) -> flags.add("--feature=" + feature.featureName() + "=" + level));
        configs.forEach((key, value) -> flags.add("--config=" + key + "=" + value));
        return flags;
    }

    /** Returns the flags for the users and defaults of Kafka's test kit, and changes the configs to match. */
    private static List<String> security(ClusterConfig config, Map<String, String> configs, Path certificates) {
        if (configs.containsKey("principal.builder.class")) throw new IllegalArgumentException("a Java class that builds principals");
        List<String> flags = new ArrayList<>();
        if (config.brokerSecurityProtocol() != SecurityProtocol.PLAINTEXT) flags.add("--secure=" + CLIENTS);
        if (hasTls(config)) flags.add("--tls=" + certificates);
        if (hasAuthorizer(config)) flags.add("--acls");
        configs.remove("authorizer.class.name", StandardAuthorizer.class.getName());
        if (hasSasl(config)) {
            flags.addAll(List.of("--sasl", "--mechanisms=" + configs.getOrDefault("sasl.enabled.mechanisms", "PLAIN"),
                "--user=" + KAFKA_PLAIN_ADMIN + ":" + KAFKA_PLAIN_ADMIN_PASSWORD, "--user=" + KAFKA_PLAIN_USER1 + ":" + KAFKA_PLAIN_USER1_PASSWORD));
            // Only the stubs are anonymous in such a cluster.
            configs.put("super.users", configs.getOrDefault("super.users", "User:" + KAFKA_PLAIN_ADMIN) + ";User:ANONYMOUS");
        }
        return flags;
    }

    private static List<String> racks(ClusterConfig config) {
        List<String> racks = new ArrayList<>();
        new TreeMap<>(config.perServerOverrideProperties()).values().forEach(own -> own.forEach((key, value) -> {
            if (!key.equals("broker.rack")) throw new IllegalArgumentException("a config for one node: " + key);
            racks.add(value);
        }));
        return racks.isEmpty() ? List.of() : List.of("--racks=" + String.join(",", racks));
    }
}

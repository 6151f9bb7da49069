package org.apache.kafka.common.test.junit;

import brokersim.Cluster;
import java.util.List;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.junit.jupiter.api.extension.*;

/** Precedes Kafka's class of this name on the class path, so that each cluster test gets a brokersim process. */
public class RaftClusterInvocationContext implements TestTemplateInvocationContext {
    private final String name;
    private final ClusterConfig config;
    private final boolean combined;

    public RaftClusterInvocationContext(String name, ClusterConfig config, boolean combined) {
        this.name = name;
        this.config = config;
        this.combined = combined;
    }

    /** Provider reads the type of the cluster from this name, which has the same parts as in Kafka. */
    @Override public String getDisplayName(int index) {
        return name + " [" + index + "] Type=Raft-" + (combined ? "Combined" : "Isolated") + ", " + String.join(",", config.displayTags());
    }

    @Override public List<Extension> getAdditionalExtensions() {
        Cluster cluster = new Cluster(config);
        BeforeEachCallback before = cluster::begin;
        AfterEachCallback after = test -> cluster.end();
        return List.of(before, after, new ClusterInstanceParameterResolver(cluster));
    }
}

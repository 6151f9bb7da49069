package brokersim;

import java.util.*;
import java.util.stream.Stream;
import org.apache.kafka.common.test.junit.ClusterTestExtensions;
import org.junit.jupiter.api.extension.*;

/** Kafka's provider of cluster tests, without its search for leaked threads, which rules out parallel tests. */
public class Provider extends ClusterTestExtensions {
    @Override public void beforeEach(ExtensionContext test) { }

    @Override public void afterEach(ExtensionContext test) { }

    /** Kafka runs many tests with separate and with combined controllers. Both would get the same brokersim, so one run suffices. */
    @Override public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext test) {
        List<TestTemplateInvocationContext> runs = super.provideTestTemplateInvocationContexts(test).toList();
        List<String> names = runs.stream().map(run -> run.getDisplayName(0)).toList();
        return runs.stream().filter(run -> {
            String name = run.getDisplayName(0), separate = name.replace("Raft-Combined", "Raft-Isolated");
            return name.equals(separate) || !names.contains(separate);
        });
    }
}

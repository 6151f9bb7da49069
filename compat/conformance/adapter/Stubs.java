package brokersim;

import java.io.*;
import java.lang.reflect.Proxy;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.function.*;
import java.util.stream.Collectors;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.*;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.*;
import org.apache.kafka.raft.*;
import org.apache.kafka.server.IntegrationTestUtils;
import org.apache.kafka.server.authorizer.Authorizer;
import org.mockito.*;

/** The objects of Kafka's servers that the tests' helpers read. They respond with what a request to the broker returns. */
final class Stubs {
    private final Cluster cluster;
    private final Up up;

    Stubs(Cluster cluster, Up up) {
        this.cluster = cluster;
        this.up = up;
    }

    KafkaBroker broker(int id) {
        int port = up.port(Flags.CLIENTS, id);
        Map<String, Function<Object[], Object>> methods = new HashMap<>();
        KafkaConfig config = config(id, port);
        Map<String, String> offsetsConfigs = Map.of("cleanup.policy", "compact", "compression.type", "producer",
            "segment.bytes", String.valueOf(config.groupCoordinatorConfig().offsetsTopicSegmentBytes()));
        methods.put("config", args -> config);
        methods.put("metadataCache", args -> metadataCache(id));
        methods.put("boundPort", args -> port);
        methods.put("socketServer", args -> stub(SocketServer.class, Map.of("boundPort", listener -> port)));
        methods.put("groupCoordinator", args -> stub(GroupCoordinator.class, Map.of("groupMetadataTopicConfigs", none -> offsetsConfigs)));
        methods.put("sharedServer", args -> stub(SharedServer.class, Map.of("loader", none -> null)));
        methods.put("isShutdown", args -> cluster.isDown(id));
        methods.put("shutdown", args -> { cluster.shutdownBroker(id); return null; });
        methods.put("startup", args -> { cluster.startBroker(id); return null; });
        methods.put("awaitShutdown", args -> null);
        return stub(BrokerServer.class, methods);
    }

    /** The helpers ask a controller for the ids of topics. They also ask for the end of its log, but ignore it for a broker without a loader. */
    ControllerServer controller() {
        Controller controller = stub(Controller.class, Map.of("findAllTopicIds", args -> CompletableFuture.completedFuture(
            metadata(cluster.aliveBrokers().keySet().iterator().next()).topicMetadata().stream().collect(Collectors.toMap(t -> t.topic(), t -> t.topicId())))));
        RaftLog log = stub(RaftLog.class, Map.of("endOffset", args -> new LogOffsetMetadata(0)));
        return stub(ControllerServer.class, Map.of("controller", args -> controller,
            "raftManager", args -> stub(KafkaRaftManager.class, Map.of("raftLog", none -> log))));
    }

    Authorizer authorizer(int id) {
        return stub(Authorizer.class, Map.of("acls", args -> {
            DescribeAclsResponse response = send(id, new DescribeAclsRequest.Builder((AclBindingFilter) args[0]).build());
            if (response.error().isFailure()) throw response.error().exception();
            return DescribeAclsResponse.aclBindings(response.acls());
        }));
    }

    MetadataResponse metadata(int id) { return send(id, MetadataRequest.Builder.allTopics().build((short) 12)); }

    Optional<MetadataResponse.TopicMetadata> topic(int id, Object name) {
        return metadata(id).topicMetadata().stream().filter(t -> t.topic().equals(name) && t.error() == Errors.NONE).findAny();
    }

    /** Kafka's class parses the configs and supplies their defaults. The address of the voter is required, but is never used. */
    private KafkaConfig config(int id, int port) {
        Map<String, String> configs = new HashMap<>(cluster.config().serverProperties());
        configs.putAll(Map.of("process.roles", "broker", "node.id", "" + id, "controller.listener.names", "CONTROLLER",
            "controller.quorum.voters", Cluster.CONTROLLER + "@127.0.0.1:1", "listeners", "PLAINTEXT://127.0.0.1:" + port));
        return new KafkaConfig(configs, false);
    }

    private MetadataCache metadataCache(int id) {
        return stub(KRaftMetadataCache.class, Map.of(
            "numPartitions", args -> topic(id, args[0]).map(t -> t.partitionMetadata().size()),
            "getAliveBrokerNodes", args -> metadata(id).brokers().stream().map(b -> new Node(b.id(), "localhost", up.port(Flags.CLIENTS, b.id()), b.rack())).toList(),
            "getLeaderAndIsr", args -> topic(id, args[0]).stream().flatMap(t -> t.partitionMetadata().stream()).filter(p -> args[1].equals(p.partition()))
                .map(p -> new LeaderAndIsr(p.leaderId.orElse(-1), p.inSyncReplicaIds)).findAny()));
    }

    private <T extends AbstractResponse> T send(int id, AbstractRequest request) {
        try {
            return IntegrationTestUtils.connectAndReceive(request, up.port(Flags.STUBS, id));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns an object that has only the given methods. A call of any other fails the test. */
    private <T> T stub(Class<T> type, Map<String, Function<Object[], Object>> methods) {
        BiFunction<String, Object[], Object> call = (name, args) -> {
            if (name.equals("toString")) return type.getSimpleName();
            if (!methods.containsKey(name)) throw cluster.lacks("Kafka's " + type.getSimpleName() + "." + name);
            return methods.get(name).apply(args);
        };
        if (type.isInterface()) {
            return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> call.apply(method.getName(), args)));
        }
        return Mockito.mock(type, Mockito.withSettings().stubOnly().mockMaker(MockMakers.SUBCLASS)
            .defaultAnswer(invocation -> call.apply(invocation.getMethod().getName(), invocation.getArguments())));
    }
}

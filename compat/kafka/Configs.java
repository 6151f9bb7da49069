// Prints the topic and broker configs of the Kafka on the class path, in the format of metadata/configs_kafka.txt:
//
//	java -cp "$(bash classpath.sh)" Configs.java

import java.util.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;

public class Configs {
    public static void main(String[] args) throws Exception {
        var topic = Class.forName("org.apache.kafka.storage.internals.log.LogConfig").getDeclaredField("CONFIG");
        topic.setAccessible(true);
        for (var key : new TreeMap<>(((ConfigDef) topic.get(null)).configKeys()).values()) {
            print("topic", key, true, ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.getOrDefault(key.name, "-"));
        }
        var quotas = QuotaConfig.brokerQuotaConfigs().configKeys();
        var broker = new TreeMap<>(kafka.server.KafkaConfig.configDef().configKeys());
        broker.putAll(quotas);
        var dynamic = dynamicConfigs();
        for (var key : broker.values()) {
            print("broker", key, dynamic.contains(key.name) || quotas.containsKey(key.name), "-");
        }
    }

    static void print(String scope, ConfigDef.ConfigKey key, boolean dynamic, String synonym) {
        var value = key.hasDefault() && key.defaultValue != null ? ConfigDef.convertToString(key.defaultValue, key.type) : "null";
        System.out.println(String.join(" ", scope, key.name, key.type.toString().toLowerCase(), value.isEmpty() ? "-" : value,
                accepted(key), dynamic ? "dynamic" : "static", key.internalConfig ? "internal" : "public", synonym));
    }

    // A validator has no accessors, but its toString shows a range or a list of values.
    static String accepted(ConfigDef.ConfigKey key) {
        var text = String.valueOf(key.validator).replace(" ", "");
        if (text.equals("[1,...,9]or-1")) {
            return "-1|1|2|3|4|5|6|7|8|9";
        } else if (text.matches("\\[.+,\\.\\.\\.(,.+)?]")) {
            return text.replaceAll("\\[(.+),\\.\\.\\.,?(.*)]", "$1..$2");
        } else if (text.matches("(\\(caseinsensitive\\))?\\[[\\w,]+]")) {
            var values = new TreeSet<>(List.of(text.replaceAll(".*\\[|]", "").split(",")));
            return (text.startsWith("(") ? "~" : "") + String.join("|", values);
        }
        return "-";
    }

    @SuppressWarnings("unchecked")
    static Set<String> dynamicConfigs() throws Exception {
        try {
            return (Set<String>) Class.forName("org.apache.kafka.server.config.DynamicBrokerConfig").getField("ALL_DYNAMIC_CONFIGS").get(null);
        } catch (ReflectiveOperationException stillInScala) {
            var names = Class.forName("kafka.server.DynamicBrokerConfig").getMethod("AllDynamicConfigs").invoke(null);
            return scala.jdk.javaapi.CollectionConverters.asJava((scala.collection.Set<String>) names);
        }
    }
}

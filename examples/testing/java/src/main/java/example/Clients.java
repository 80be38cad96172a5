package example;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates the Kafka clients of the services. Each has its service's name as its client id, which findings show. */
final class Clients {
    /** Whether the services run with their fixes. */
    static final boolean FIXED = "1".equals(System.getenv("FIXED"));

    private Clients() {}

    static KafkaProducer<String, String> producer(String bootstrap, String name, Map<String, Object> options) {
        Map<String, Object> all = new HashMap<>(options);
        all.put("bootstrap.servers", bootstrap);
        all.put("client.id", name);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(String bootstrap, String name) {
        Map<String, Object> options = Map.of(
                "bootstrap.servers", bootstrap,
                "client.id", name,
                "group.id", name,
                // A static member that restarts gets its partitions back without waiting for its old session to end.
                "group.instance.id", name,
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed",
                // A member learns of a rebalance from its next heartbeat.
                "heartbeat.interval.ms", 300);
        return new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    }
}

package example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates the Kafka clients of the services. Each has its service's name as its client id, which findings show. */
final class Clients {
    /** Whether the services run with their fixes. */
    static final boolean FIXED = "1".equals(System.getenv("FIXED"));

    static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private Clients() {}

    static KafkaProducer<String, String> producer(String bootstrap, String name, Map<String, Object> options) {
        Map<String, Object> all = new HashMap<>(options);
        all.put("bootstrap.servers", bootstrap);
        all.put("client.id", name);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(String name) {
        Map<String, Object> options = Map.of(
                "bootstrap.servers", bootstrap(),
                "client.id", name,
                "group.id", name,
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed",
                // A member learns of a rebalance from its next heartbeat.
                "heartbeat.interval.ms", 300);
        return new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    }

    static String bootstrap() {
        return System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    }

    /** Stands for a write to a database: it survives a crash. */
    static void process(ConsumerRecords<String, String> records) throws IOException {
        Path results = Path.of(System.getenv("BALSA_PROCESSED"));
        for (ConsumerRecord<String, String> record : records) {
            Files.writeString(results, record.value() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }
}

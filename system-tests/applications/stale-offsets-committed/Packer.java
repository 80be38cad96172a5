import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A service: packs each record of `orders`, and appends its value to the file BALSA_PROCESSED. */
public class Packer {
    static final Map<TopicPartition, OffsetAndMetadata> packed = new HashMap<>();
    static volatile boolean stop;

    public static void main(String[] args) throws Exception {
        var stopped = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop = true;
            try {
                stopped.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
        try {
            run(List.of(args).contains("--fixed"));
        } finally {
            stopped.countDown();
        }
    }

    static void run(boolean fixed) throws Exception {
        Path processed = Path.of(System.getenv().getOrDefault("BALSA_PROCESSED", "/dev/null"));
        Map<String, Object> options = Map.of(
                "bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"),
                "client.id", "packer",
                "group.id", "packer",
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false,
                "session.timeout.ms", 10_000,
                "max.poll.records", 10);
        try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    commit(consumer);
                    onPartitionsLost(partitions);
                }

                @Override
                public void onPartitionsLost(Collection<TopicPartition> partitions) {
                    if (fixed) {
                        packed.keySet().removeAll(partitions);
                    }
                }
            });
            while (!stop) {
                var orders = consumer.poll(Duration.ofMillis(200));
                for (var order : orders) {
                    Files.writeString(
                            processed, order.value() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                    packed.put(
                            new TopicPartition(order.topic(), order.partition()),
                            new OffsetAndMetadata(order.offset() + 1));
                }
                if (!orders.isEmpty()) {
                    commit(consumer);
                }
            }
        }
    }

    static void commit(Consumer<String, String> consumer) {
        try {
            consumer.commitSync(packed);
        } catch (CommitFailedException | RebalanceInProgressException e) {
            System.err.println("the next owner of the partition repeats these orders: " + e);
        }
    }
}

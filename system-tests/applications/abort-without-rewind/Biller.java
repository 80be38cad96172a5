import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** A service: writes a record to `invoices` for each record of `orders`, in one transaction with the offsets. */
public class Biller {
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
        String servers = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
        Map<String, Object> reading = Map.of(
                "bootstrap.servers", servers,
                "client.id", "biller",
                "group.id", "biller",
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false,
                "isolation.level", "read_committed",
                "session.timeout.ms", 10_000,
                "max.poll.records", 10);
        Map<String, Object> writing = Map.of(
                "bootstrap.servers", servers,
                "client.id", "biller",
                "transactional.id", "biller-" + UUID.randomUUID(),
                "transaction.timeout.ms", 10_000);
        try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
                var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of("orders"));
            while (!stop) {
                var orders = consumer.poll(Duration.ofMillis(200));
                if (orders.isEmpty()) {
                    continue;
                }
                producer.beginTransaction();
                try {
                    for (var order : orders) {
                        producer.send(new ProducerRecord<>("invoices", order.key(), "invoice for " + order.value()));
                        Files.writeString(
                                processed, order.value() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                    }
                    producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                } catch (KafkaException e) {
                    System.err.println("aborting: " + e);
                    producer.abortTransaction(); // After a fatal error this throws too, and the service exits.
                    if (fixed) {
                        for (TopicPartition partition : orders.partitions()) {
                            consumer.seek(partition, orders.records(partition).getFirst().offset());
                        }
                    }
                }
            }
        }
    }
}

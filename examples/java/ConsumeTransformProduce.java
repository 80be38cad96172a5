import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.Consumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.ConsumerRecords;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.Producer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Copies a topic to another one in upper case, exactly once: each transaction contains the output of one poll and the
 * offsets of its input. Arguments: {@code BOOTSTRAP INPUT OUTPUT INSTANCE [--until-end]}.
 *
 * <p>Give each running copy its own instance name, and reuse the name after a crash. The new process then aborts the
 * transaction that the old one left open and takes over its partitions at once.
 */
public final class ConsumeTransformProduce {
    public static void main(String[] args) {
        String output = args[2];
        String instance = args[3];
        boolean untilEnd = List.of(args).contains("--until-end");
        Map<String, Object> producerOptions = Map.of("bootstrap.servers", args[0], "transactional.id", instance);
        Map<String, Object> consumerOptions = Map.of(
                "bootstrap.servers", args[0],
                "group.id", "upper-case",
                "group.instance.id", instance,
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest",
                "enable.auto.commit", false);
        try (var producer = new BalsaProducer<>(producerOptions, new StringSerializer(), new StringSerializer());
                var consumer = new BalsaConsumer<>(consumerOptions, new StringDeserializer(), new StringDeserializer())) {
            retryOnTimeout(producer::initTransactions);
            consumer.subscribe(List.of(args[1]));
            while (!(untilEnd && isAtEnd(consumer))) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
                // The offsets also advance, without records, past aborted transactions in the input.
                if (!records.nextOffsets().isEmpty()) {
                    process(records, consumer, producer, output);
                }
            }
        }
    }

    /** Other exceptions, such as ProducerFencedException, are fatal and end the program. */
    private static void process(
            ConsumerRecords<String, String> records,
            Consumer<String, String> consumer,
            Producer<String, String> producer,
            String output) {
        producer.beginTransaction();
        try {
            for (ConsumerRecord<String, String> record : records) {
                String value = record.value() == null ? null : record.value().toUpperCase(Locale.ROOT);
                // The commit fails if any record does, so the future is not needed.
                producer.send(new ProducerRecord<>(output, record.key(), value));
            }
            retryOnTimeout(() -> producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata()));
            retryOnTimeout(producer::commitTransaction);
        } catch (TransactionAbortableException | CommitFailedException e) {
            System.err.println("Aborting: " + e.getMessage());
            retryOnTimeout(producer::abortTransaction);
            retryOnTimeout(() -> rewind(consumer));
        }
    }

    /** Returns to the committed offsets, so that the input of the aborted transaction is processed again. */
    private static void rewind(Consumer<String, String> consumer) {
        consumer.committed(consumer.assignment()).forEach((partition, committed) -> {
            if (committed == null) {
                consumer.seekToBeginning(List.of(partition));
            } else {
                consumer.seek(partition, committed);
            }
        });
    }

    /** After a timeout the outcome is unknown, and only repeating the same call reveals it. */
    private static void retryOnTimeout(Runnable call) {
        while (true) {
            try {
                call.run();
                return;
            } catch (ClientTimeoutException e) {
                System.err.println("Retrying: " + e.getMessage());
            }
        }
    }

    private static boolean isAtEnd(Consumer<String, String> consumer) {
        return !consumer.assignment().isEmpty()
                && consumer.assignment().stream()
                        .allMatch(partition -> consumer.currentLag(partition).orElse(1) == 0);
    }
}

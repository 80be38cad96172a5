package dev.balsa.system.disaster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.system.disaster.Shop.Item;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Reads the committed records of a partition with each kind of client. The consumers fail on an invalid offset. */
final class Readers {
    private static final Duration POLL = Duration.ofMillis(50);

    private Readers() {}

    static List<Item> balsa(String bootstrap, TopicPartition partition, long endOffset) {
        List<Item> items = new ArrayList<>();
        try (var consumer = consumer(bootstrap, Map.of())) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            eventually().until(() -> {
                for (var record : consumer.poll(POLL)) {
                    items.add(new Item(
                            record.offset(),
                            record.timestamp(),
                            requireNonNull(record.key()),
                            requireNonNull(record.value()).hashCode()));
                }
                return consumer.position(partition) >= endOffset;
            });
        }
        return items;
    }

    static List<Item> kafka(String bootstrap, TopicPartition partition, long endOffset) {
        List<Item> items = new ArrayList<>();
        var assigned = new org.apache.kafka.common.TopicPartition(partition.topic(), partition.partition());
        var strings = new org.apache.kafka.common.serialization.StringDeserializer();
        try (var consumer = new KafkaConsumer<>(options(bootstrap, Map.of()), strings, strings)) {
            consumer.assign(List.of(assigned));
            consumer.seekToBeginning(List.of(assigned));
            eventually().until(() -> {
                for (var record : consumer.poll(POLL)) {
                    items.add(new Item(
                            record.offset(),
                            record.timestamp(),
                            record.key(),
                            record.value().hashCode()));
                }
                return consumer.position(assigned) >= endOffset;
            });
        }
        return items;
    }

    /** Accepts the records of all partitions of the topic, until the given one has delivered this offset. */
    static List<Item> queue(String bootstrap, String group, TopicPartition partition, long lastOffset) {
        List<Item> items = new ArrayList<>();
        var options = Map.of("bootstrap.servers", bootstrap, "group.id", group, "auto.offset.reset", "earliest");
        try (var queue = new QueueConsumer(options, partition.topic())) {
            eventually().until(() -> {
                for (Delivery delivery : queue.receive(50, POLL)) {
                    var record = delivery.record();
                    if (record.partition() == partition.partition()) {
                        items.add(new Item(
                                record.offset(),
                                record.timestamp(),
                                new String(requireNonNull(record.key()), UTF_8),
                                new String(requireNonNull(record.value()), UTF_8).hashCode()));
                    }
                    queue.acknowledge(Acknowledgement.accept(delivery.receipt()));
                }
                return items.stream().anyMatch(item -> item.offset() >= lastOffset);
            });
        }
        items.sort(Comparator.comparingLong(Item::offset));
        return items;
    }

    static BalsaConsumer<String, String> consumer(String bootstrap, Map<String, String> more) {
        return new BalsaConsumer<>(options(bootstrap, more), new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> options(String bootstrap, Map<String, String> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.put("bootstrap.servers", bootstrap);
        options.put("isolation.level", "read_committed");
        options.put("auto.offset.reset", "none");
        options.put("enable.auto.commit", "false");
        options.put("fetch.max.wait.ms", "50");
        return options;
    }

    static ConditionFactory eventually() {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(5))
                .pollInSameThread();
    }
}

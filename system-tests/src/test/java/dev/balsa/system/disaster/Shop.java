package dev.balsa.system.disaster;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.ReplicationDescription;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Fills a plain, a compacted and a tiered topic, and remembers what a reader must see. In the tiered one, a
 * transaction that commits and one that aborts span every backup and every segment boundary.
 */
final class Shop implements AutoCloseable {
    static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    static final TopicPartition SMALL_ORDERS = new TopicPartition("orders", 1);
    static final TopicPartition PROFILES = new TopicPartition("profiles", 0);
    static final TopicPartition LEDGER = new TopicPartition("ledger", 0);
    static final List<TopicPartition> PARTITIONS = List.of(ORDERS, SMALL_ORDERS, PROFILES, LEDGER);
    static final String GROUP = "billing";

    /** The records of a day fill more than one chunk of a backup, and several segments. */
    private static final int DAY_RECORDS = 45;

    private static final String FILLER = ".".repeat(100_000);
    private static final int SEGMENT_RECORDS = 24;
    private static final int TELLERS = 3;
    private static final int FIRST_PROFILES = 15;

    /** A record, with the hash of its value. */
    record Item(long offset, long timestamp, String key, int valueHash) {}

    /** @param neededEnd the end offset from which the partition holds the record and its commit marker */
    private record Written(TopicPartition partition, Item item, long neededEnd) {}

    private final String bootstrap;
    private final BalsaAdmin admin;
    private final BalsaProducer<String, String> clerk;
    private final List<BalsaProducer<String, String>> tellers = new ArrayList<>();
    private final List<List<Item>> postings = new ArrayList<>();
    private final List<Written> written = new ArrayList<>();

    Shop(String bootstrap, BalsaAdmin admin) {
        this.bootstrap = bootstrap;
        this.admin = admin;
        admin.createTopic(new NewTopic(ORDERS.topic(), 2, 1));
        admin.createTopic(new NewTopic(PROFILES.topic(), 1, 1, Map.of("cleanup.policy", "compact")));
        admin.createTopic(new NewTopic(
                LEDGER.topic(),
                1,
                1,
                Map.of("remote.storage.enable", "true", "segment.bytes", "1048576", "local.retention.bytes", "1")));
        clerk = producer(Map.of());
        for (int i = 0; i < TELLERS; i++) {
            tellers.add(producer(Map.of("transactional.id", "teller-" + i, "transaction.timeout.ms", "600000")));
            tellers.getLast().initTransactions();
        }
    }

    /** Gives the compacted topic a compacted prefix. Later records have keys of their own. */
    void compactProfiles() throws ExecutionException, InterruptedException {
        for (int i = 0; i < 3 * FIRST_PROFILES; i++) {
            Item item = send(clerk, PROFILES, "first-" + i % FIRST_PROFILES, "version " + i);
            if (i >= 2 * FIRST_PROFILES) {
                written.add(new Written(PROFILES, item, item.offset() + 1));
            }
        }
        admin.alterTopic(PROFILES.topic(), Map.of("max.compaction.lag.ms", "100"), List.of());
        Readers.eventually()
                .until(() -> Readers.balsa(bootstrap, PROFILES, end(PROFILES)).size() == FIRST_PROFILES);
        admin.alterTopic(PROFILES.topic(), Map.of(), List.of("max.compaction.lag.ms"));
    }

    /** Writes to all partitions, commits the group at their ends, and waits until the closed segments are tiered. */
    void workOneDay() throws ExecutionException, InterruptedException {
        for (int i = 0; i < DAY_RECORDS; i++) {
            String key = "key-" + postings.size();
            for (TopicPartition partition : List.of(ORDERS, SMALL_ORDERS, PROFILES)) {
                Item item = send(clerk, partition, key, partition.equals(ORDERS) ? key + FILLER : key);
                written.add(new Written(partition, item, item.offset() + 1));
            }
            post(key);
        }
        try (var consumer = Readers.consumer(bootstrap, Map.of("group.id", GROUP))) {
            consumer.assign(PARTITIONS);
            consumer.commitSync(PARTITIONS.stream()
                    .collect(Collectors.toMap(Function.identity(), p -> new OffsetAndMetadata(end(p)))));
        }
        Readers.eventually().until(() -> {
            ReplicationDescription.Tiering tiering =
                    admin.describeReplication(LEDGER.topic()).getFirst().tiering();
            return tiering != null && tiering.localStartOffset() > end(LEDGER) - SEGMENT_RECORDS;
        });
    }

    /**
     * The next teller ends its transaction, and leaves a new one open. A marker takes no offset, so a small record
     * follows it, whose offset tells which segment has the marker.
     */
    private void post(String key) throws ExecutionException, InterruptedException {
        BalsaProducer<String, String> teller = tellers.get(postings.size() % TELLERS);
        int previous = postings.size() - TELLERS;
        boolean commits = previous >= 0 && previous % 2 == 0;
        if (commits) {
            teller.commitTransaction();
        } else if (previous >= 0) {
            teller.abortTransaction();
        }
        teller.beginTransaction();
        Item first = send(teller, LEDGER, key, key);
        postings.add(List.of(first, send(teller, LEDGER, key, key + FILLER)));
        if (commits) {
            postings.get(previous).forEach(item -> written.add(new Written(LEDGER, item, first.offset() + 1)));
        }
    }

    Map<TopicPartition, Long> ends() {
        return PARTITIONS.stream().collect(Collectors.toMap(Function.identity(), this::end));
    }

    /** Returns what {@code read_committed} shows of a partition that ends at this offset. */
    List<Item> committed(TopicPartition partition, long endOffset) {
        return written.stream()
                .filter(one -> one.partition().equals(partition) && one.neededEnd() <= endOffset)
                .map(Written::item)
                .toList();
    }

    private long end(TopicPartition partition) {
        return admin.listOffset(partition, new OffsetSpec.Latest());
    }

    private static Item send(BalsaProducer<String, String> producer, TopicPartition to, String key, String value)
            throws ExecutionException, InterruptedException {
        var sent = producer.send(new ProducerRecord<>(to.topic(), to.partition(), key, value))
                .get();
        return new Item(sent.offset(), sent.timestamp(), key, value.hashCode());
    }

    private BalsaProducer<String, String> producer(Map<String, String> more) {
        Map<String, String> options = new HashMap<>(more);
        options.putAll(Map.of("bootstrap.servers", bootstrap, "compression.type", "none", "linger.ms", "0"));
        return new BalsaProducer<>(options, new StringSerializer(), new StringSerializer());
    }

    @Override
    public void close() {
        clerk.close();
        tellers.forEach(BalsaProducer::close);
    }
}

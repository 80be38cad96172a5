package dev.balsa.system.backup;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * A teller that writes each transfer to the ledger as a debit and a credit in one transaction, and a processor that
 * copies the ledger to the statements exactly once. Both run until they are stopped.
 */
final class Bank implements AutoCloseable {
    static final String LEDGER = "ledger";
    static final String STATEMENTS = "statements";
    static final String PROCESSOR = "processor";
    static final int ACCOUNTS = 3;
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final Duration POLL = Duration.ofMillis(100);
    /** Fills segments quickly. */
    private static final String RECEIPT = ".".repeat(60_000);
    /** Back-to-back transactions would use all the CPU time of a small machine. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** One side of a transfer. Each account has its own partition. */
    record Posting(int account, long ledgerOffset, String transfer, int amount) {}

    private final String bootstrap;
    private final String name;
    private final Set<String> committed = ConcurrentHashMap.newKeySet();
    private final FutureTask<Void> teller = new FutureTask<>(this::transfer, null);
    private final FutureTask<Void> processor = new FutureTask<>(this::process, null);
    private volatile boolean isTransferring = true;
    private volatile boolean isProcessing = true;

    /** @param name makes the ids of the transfers unique */
    Bank(String bootstrap, String name) {
        this.bootstrap = bootstrap;
        this.name = name;
        Thread.ofPlatform().name("teller").daemon().start(teller);
        Thread.ofPlatform().name(PROCESSOR).daemon().start(processor);
    }

    /** Returns the transfers whose commit was acknowledged; throws if a client has failed. */
    Set<String> committed() throws ExecutionException, InterruptedException {
        for (FutureTask<Void> client : List.of(teller, processor)) {
            if (client.isDone()) {
                client.get();
            }
        }
        return Set.copyOf(committed);
    }

    void stopTransfers() throws ExecutionException, InterruptedException {
        isTransferring = false;
        teller.get();
    }

    void stop() throws ExecutionException, InterruptedException {
        stopTransfers();
        isProcessing = false;
        processor.get();
    }

    @Override
    public void close() {
        isTransferring = false;
        isProcessing = false;
    }

    private void transfer() {
        try (var producer = producer("teller")) {
            producer.initTransactions();
            for (int i = 1; isTransferring; i++) {
                String id = name + "-" + i;
                producer.beginTransaction();
                var _ = producer.send(new ProducerRecord<>(LEDGER, i % ACCOUNTS, id + " " + -i, RECEIPT));
                producer.flush();
                // Most cuts fall between a debit and its credit.
                LockSupport.parkNanos(PAUSE_NANOS);
                if (i % 5 == 0) {
                    producer.abortTransaction();
                } else {
                    var _ = producer.send(new ProducerRecord<>(LEDGER, (i + 1) % ACCOUNTS, id + " " + i, RECEIPT));
                    producer.commitTransaction();
                    committed.add(id);
                }
            }
        }
    }

    private void process() {
        try (var consumer = consumer(bootstrap, Map.of("group.id", PROCESSOR));
                var producer = producer(PROCESSOR)) {
            producer.initTransactions();
            consumer.subscribe(List.of(LEDGER));
            while (isProcessing) {
                var records = consumer.poll(POLL);
                if (!records.isEmpty()) {
                    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                    producer.beginTransaction();
                    for (var record : records) {
                        var _ = producer.send(new ProducerRecord<>(
                                STATEMENTS, record.partition(), record.key(), Long.toString(record.offset())));
                        offsets.put(
                                new TopicPartition(LEDGER, record.partition()),
                                new OffsetAndMetadata(record.offset() + 1));
                    }
                    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    LockSupport.parkNanos(PAUSE_NANOS);
                    producer.commitTransaction();
                }
            }
        }
    }

    /** Reads the committed postings of the ledger or the statements, ordered by account and offset. */
    static List<Posting> read(String bootstrap, String topic) {
        List<TopicPartition> partitions = IntStream.range(0, ACCOUNTS)
                .mapToObj(account -> new TopicPartition(topic, account))
                .toList();
        List<Posting> postings = new ArrayList<>();
        try (var consumer = consumer(bootstrap, Map.of());
                var uncommitted = consumer(bootstrap, Map.of("isolation.level", "read_uncommitted"))) {
            // Unlike the last stable offsets, these reveal a transaction that stays open.
            Map<TopicPartition, Long> ends = uncommitted.endOffsets(partitions);
            consumer.assign(partitions);
            Awaitility.await("the end of " + topic)
                    .atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        for (var record : consumer.poll(POLL)) {
                            String[] key = Objects.requireNonNull(record.key()).split(" ", -1);
                            long ledgerOffset =
                                    topic.equals(STATEMENTS) ? Long.parseLong(record.value()) : record.offset();
                            postings.add(
                                    new Posting(record.partition(), ledgerOffset, key[0], Integer.parseInt(key[1])));
                        }
                        return ends.entrySet().stream()
                                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
                    });
        }
        postings.sort(Comparator.comparingInt(Posting::account));
        return postings;
    }

    private BalsaProducer<String, String> producer(String transactionalId) {
        return new BalsaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "transactional.id", transactionalId, "compression.type", "none"),
                new StringSerializer(),
                new StringSerializer());
    }

    private static BalsaConsumer<String, String> consumer(String bootstrap, Map<String, String> overrides) {
        Map<String, Object> options = new HashMap<>(overrides);
        options.put("bootstrap.servers", bootstrap);
        options.put("auto.offset.reset", "earliest");
        options.put("enable.auto.commit", "false");
        options.putIfAbsent("isolation.level", "read_committed");
        return new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    }
}

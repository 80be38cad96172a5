package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The topics and queues of the queue workload, and what its clients share. Thread-safe. */
public final class QueueLoad {
    /** Follows the name of the main topic. */
    public static final String JOBS_SUFFIX = "-jobs";

    static final int LOCK_MS = 2_000;
    static final int BACKOFF_MS = 200;
    static final int DELIVERY_LIMIT = 4;

    /** The cleanup policy of the job topic. */
    public enum Cleanup {
        NONE,
        DELETE_RECORDS,
        RETENTION,
        COMPACTION
    }

    /** The ways in which runs differ. */
    public enum Variant {
        /** The unordered queue shares the partitions of the other workloads. */
        MAIN_TOPIC,
        /** The unordered queue has read_committed, instead of the ordered one. */
        SWAPPED_ISOLATION,
        /** The unordered queue has no dead-letter topic. */
        DROPS,
        /** The queues have the lowest limit of locks. */
        FEW_LOCKS,
        /** Workers produce a result before they accept a record. */
        RESULTS,
        /** The queues also have consumers that use share sessions directly. */
        SHARE_SESSIONS,
        /** Some records fail every response that has them. */
        POISON,
        /** All consumers set {@code concurrent}. Excludes {@link #SHARE_SESSIONS} and {@link #LIBRARIES}. */
        CONCURRENT,
        /** Two more queues also have consumers that use client libraries. */
        LIBRARIES
    }

    final Coverage coverage;
    final WorkloadContext jobs;
    final WorkloadContext deadLetters;
    final @Nullable WorkloadContext results;
    final List<QueueLedger> ledgers;

    private final Cleanup cleanup;
    private final Set<Variant> variants;
    private final List<DeliveryRules.Period> misdated = new CopyOnWriteArrayList<>();

    /** The end offsets after the last rollback. Only later records and dead-letter records are accounted for. */
    final Map<TopicPartition, Long> firstNewOffsets = new ConcurrentHashMap<>();

    public QueueLoad(WorkloadContext main, Cleanup cleanup, Set<Variant> variants) {
        this.coverage = main.coverage();
        this.cleanup = cleanup;
        this.variants = Set.copyOf(variants);
        this.jobs = main.withOwnValues().withTopic(main.topic() + JOBS_SUFFIX, 2);
        this.deadLetters = main.withTopic(main.topic() + "-dead-letters", 1);
        this.results = variants.contains(Variant.RESULTS) ? main.withTopic(main.topic() + "-results", 1) : null;
        List<QueueSpec> queues = new ArrayList<>(List.of(queue(main, true, false), queue(main, false, false)));
        if (variants.contains(Variant.LIBRARIES)) {
            queues.addAll(List.of(queue(main, true, true), queue(main, false, true)));
        }
        this.ledgers = queues.stream().map(QueueLedger::new).toList();
    }

    private QueueSpec queue(WorkloadContext main, boolean isOrdered, boolean hasLibraries) {
        boolean usesMain = !isOrdered && variants.contains(Variant.MAIN_TOPIC);
        return new QueueSpec(
                main.group() + (isOrdered ? "-ordered" : "-unordered") + (hasLibraries ? "-libraries" : ""),
                (usesMain ? main : jobs).partitions(),
                usesMain ? Cleanup.NONE : cleanup,
                !isOrdered && variants.contains(Variant.DROPS) ? "" : deadLetters.topic(),
                isOrdered,
                /* readCommitted= */ isOrdered != variants.contains(Variant.SWAPPED_ISOLATION),
                hasLibraries);
    }

    /** Returns the topic with keyed records, whose second partition is mostly idle. */
    public WorkloadContext jobs() {
        return jobs;
    }

    boolean isConcurrent() {
        return variants.contains(Variant.CONCURRENT);
    }

    boolean isPoison(QueueAttempt attempt) {
        return variants.contains(Variant.POISON) && attempt.position().offset() % 29 == 11;
    }

    ReceiveRequest receive(QueueSpec queue, int maxRecords, int waitMs) {
        return queue.receive(maxRecords, waitMs).toBuilder()
                .setConcurrent(isConcurrent())
                .build();
    }

    public boolean isCompacted() {
        return cleanup == Cleanup.COMPACTION;
    }

    /** Reports a period in which a leader may have changed after a clock jump. It knows only the date of a delay. */
    public void excuseShortDelays(long fromMs, long toMs) {
        misdated.add(new DeliveryRules.Period(fromMs, toMs));
    }

    /**
     * Reports that a partition has a new leader.
     *
     * @param isMisdated whether the cluster time may be wrong
     */
    public void onElected(TopicPartition partition, long nowMs, boolean isMisdated) {
        for (QueueLedger ledger : ledgers) {
            if (ledger.queue().partitions().contains(partition)) {
                ledger.onElected(partition.partition(), nowMs);
                if (isMisdated) {
                    excuseShortDelays(nowMs, nowMs);
                }
            }
        }
    }

    /** Looks up where the records begin that a rollback cannot have affected. Call once the rollback has ended. */
    public void findNewRecords(ScriptedClient client, Runnable then) {
        List<TopicPartition> partitions = Stream.concat(
                        ledgers.stream().flatMap(ledger -> ledger.queue().partitions().stream()),
                        deadLetters.partitions().stream())
                .distinct()
                .toList();
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        partitions.forEach(partition -> request.addPartitionsBuilder()
                .setTarget(RawProduce.wire(partition))
                .setLatest(true));
        // The dead-letter topic comes first, so that it has no earlier record for a new one of the queues.
        client.ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), earlier -> {
            if (earlier.getOffsetsList().stream().allMatch(ListedOffset::hasOffset)) {
                firstNewOffsets.put(
                        partitions.getLast(), earlier.getOffsetsList().getLast().getOffset());
                client.ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), later -> {
                    if (later.getOffsetsList().stream().allMatch(ListedOffset::hasOffset)) {
                        IntStream.range(0, partitions.size() - 1)
                                .forEach(i -> firstNewOffsets.put(
                                        partitions.get(i), later.getOffsets(i).getOffset()));
                        client.rest();
                        then.run();
                    }
                });
            }
        });
    }

    /**
     * Creates the topics and queues, which must precede the other clients.
     *
     * @param tiering further options of the topic of jobs, unless it is compacted
     */
    public void setUp(ScriptedClient client, Map<String, String> tiering, Runnable then) {
        Map<String, String> configs = new TreeMap<>(isCompacted() ? Map.of() : tiering);
        configs.putAll(
                switch (cleanup) {
                    case NONE -> Map.of();
                    case DELETE_RECORDS -> Map.of("segment.ms", "1000");
                    case RETENTION -> Map.of("segment.ms", "1000", "retention.ms", "3000");
                    case COMPACTION ->
                        Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1000", "compression.type", "lz4");
                });
        Runnable queues = () -> createQueues(client, 0, then);
        Runnable rest = results == null ? queues : () -> createTopic(client, results, Map.of(), queues);
        createTopic(client, jobs, configs, () -> createTopic(client, deadLetters, Map.of(), rest));
    }

    private static void createTopic(
            ScriptedClient client, WorkloadContext topic, Map<String, String> configs, Runnable then) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(topic.topic())
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(Math.min(3, client.process.brokerCount()))
                .putAllConfigs(configs)
                .build();
        client.ask(
                TopicServiceGrpc.getCreateTopicMethod(),
                request,
                _ -> then.run(),
                ScriptedClient.on(then, ErrorReason.TOPIC_EXISTS));
    }

    private void createQueues(ScriptedClient client, int index, Runnable then) {
        if (index == ledgers.size()) {
            client.rest();
            then.run();
            return;
        }
        QueueSpec queue = ledgers.get(index).queue();
        Map<String, Object> options = Map.of(
                "share.record.lock.duration.ms", LOCK_MS,
                "share.delivery.count.limit", DELIVERY_LIMIT,
                "share.release.backoff.ms", BACKOFF_MS,
                "share.partition.max.record.locks", variants.contains(Variant.FEW_LOCKS) ? 100 : 2_000);
        client.ask(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                queue.configure(options),
                _ -> client.ask(
                        QueueServiceGrpc.getCreateQueueMethod(),
                        queue.create(),
                        _ -> createQueues(client, index + 1, then)));
    }

    RawClient writer(ClientProcess process, int partition, boolean isTransactional) {
        WorkloadContext target = jobs.withPartitions(List.of(jobs.partition(partition)));
        return new KeyWriter(process, new CompactionLoad.Topic(target, 0, new KeyLedger()), isTransactional);
    }

    /** Two for each queue, or one beside other kinds of consumers. */
    List<Function<ClientProcess, RawClient>> workers() {
        List<Function<ClientProcess, RawClient>> factories = new ArrayList<>();
        for (QueueLedger ledger : ledgers) {
            factories.addAll(Collections.nCopies(
                    ledger.queue().hasLibraries() || variants.contains(Variant.SHARE_SESSIONS) ? 1 : 2,
                    process -> new RawQueueWorker(process, this, ledger)));
        }
        return factories;
    }

    /**
     * Returns two workers for each queue, if the workload has {@link Variant#SHARE_SESSIONS}.
     *
     * @param connect connects a process to the broker with an index
     */
    public List<Function<ClientProcess, RawClient>> sessionWorkers(
            Function<String, UUID> topicIds, BiFunction<ClientProcess, Integer, ShareConnection> connect) {
        List<Function<ClientProcess, RawClient>> factories = new ArrayList<>();
        for (QueueLedger ledger : ledgers) {
            factories.addAll(Collections.nCopies(
                    variants.contains(Variant.SHARE_SESSIONS) ? 2 : 0,
                    process -> new ShareSessionWorker(
                            process,
                            this,
                            ledger,
                            topicIds.apply(ledger.queue().topic()),
                            broker -> connect.apply(process, broker))));
        }
        return factories;
    }

    /** Returns a client that makes the dead-letter topic reject dead letters from time to time. */
    RawClient deadLetterBlocker(ClientProcess process) {
        ScriptedClient client = new ScriptedClient(process, deadLetters);
        alternate(client, /* admits= */ true);
        return client;
    }

    private void alternate(ScriptedClient client, boolean admits) {
        long forMs = admits ? client.random.between(2_000, 8_000) : client.random.between(500, 2_000);
        admitDeadLetters(client, admits, () -> client.pause(forMs, () -> alternate(client, !admits)));
    }

    void admitDeadLetters(ScriptedClient client, boolean admits, Runnable then) {
        var request = AlterTopicRequest.newBuilder()
                .setName(deadLetters.topic())
                .putSetConfigs("max.message.bytes", admits ? "1000000" : "1");
        client.ask(TopicServiceGrpc.getAlterTopicMethod(), request.build(), _ -> then.run());
    }

    /** Returns a client that keeps waiting for records of a drained queue. */
    public RawClient idleConsumer(ClientProcess process) {
        ScriptedClient client = new ScriptedClient(process, jobs);
        client.ask(
                QueueServiceGrpc.getReceiveMethod(), ledgers.getFirst().queue().receive(1, 400), _ -> {});
        coverage.count(Coverage.Event.QUIESCENT_QUEUES);
        return client;
    }

    /** Checks the deliveries so far, and records the result. It needs no cluster, so it also suits an aborted run. */
    public void checkDeliveries() {
        ledgers.forEach(this::check);
    }

    void check(QueueLedger ledger) {
        report(
                ledger.queue(),
                new DeliveryRules(ledger.queue(), DELIVERY_LIMIT, misdated, ledger.sessionLosses(), coverage)
                        .violations(durableAttempts(ledger)));
    }

    /** Returns the deliveries of which no rollback can have lost a step. */
    List<QueueAttempt> durableAttempts(QueueLedger ledger) {
        return ledger.attempts().stream()
                .filter(attempt -> !jobs.rollbacks().overlaps(attempt.invokedMs, attempt.confirmedMs()))
                .toList();
    }

    /** Records a consumer's own observation, unless a rollback may explain it. */
    void reportObserved(QueueSpec queue, String wrong) {
        if (!coverage.allows(Allowance.ROLLED_BACK_OPERATION, jobs.rollbacks().isActive())) {
            report(queue, List.of(wrong));
        }
    }

    void report(QueueSpec queue, List<String> wrong) {
        jobs.history()
                .event(new HistoryEvent.QueueChecked(
                        queue.group(), wrong.stream().limit(10).toList()));
    }
}

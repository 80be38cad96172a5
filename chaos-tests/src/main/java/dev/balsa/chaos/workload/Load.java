package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Runs the concurrent clients of the selected workloads, and the final read of all partitions. */
public final class Load implements AutoCloseable {
    /** One such sender per partition measures its unavailability. */
    private static final Sender.Style STEADY = new Sender.Style(AckLevel.ALL, true, 1);

    private static final List<Sender.Style> OTHERS = List.of(
            new Sender.Style(AckLevel.ALL, true, 5),
            new Sender.Style(AckLevel.ALL, false, 1),
            new Sender.Style(AckLevel.LEADER, false, 2),
            new Sender.Style(AckLevel.NONE, false, 2));
    private static final List<String> COMPRESSIONS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final int KAFKA_MEMBERS = 2;
    private static final int MEMBERS = 3;
    private static final int SESSION_MS = 6_000;
    private static final int READERS = 2;
    private static final int REGISTER_CLIENTS = 4;
    private static final int STORMS = 2;
    private static final int SENDS_PER_TRANSACTION = 5;
    private static final int READS_PER_SECOND = 20;
    private static final int QUERIES_PER_SECOND = 5;
    private static final int MOVES_PER_SECOND = 3;
    private static final int IDLE_SENDS_PER_SECOND = 20;
    private static final Duration END_OFFSET_TIMEOUT = Duration.ofSeconds(10);
    private static final String SETUP_TIMEOUT_MS = "30000";

    private final String kafkaBootstrap;
    private final Bootstrap bootstrap;
    private final HistoryWriter history;
    private final WorkloadContext context;
    /** The same as {@link #context}, unless the idle workload has a topic of its own. */
    private final WorkloadContext idle;

    private final KafkaProgress kafkaProgress;
    private final Set<LoadKind> kinds;
    private final CompactionLoad compaction;
    private boolean hasClockJumps;
    /** Stopped first, so that the other clients can read their records. */
    private final List<ClientRunner> senders = new ArrayList<>();

    private final List<ClientRunner> others = new ArrayList<>();
    /** Clients worth crashing: producers and partition owners. */
    private final List<ClientRunner> crashTargets = new ArrayList<>();

    /** Creates workloads that share one topic and need no Kafka listener. */
    public Load(
            Set<LoadKind> kinds,
            Bootstrap bootstrap,
            HistoryWriter history,
            String topic,
            int partitionCount,
            int sendsPerSecond,
            String group) {
        this(kinds, bootstrap, "", history, topic, partitionCount, List.of(), sendsPerSecond, group);
    }

    /**
     * @param kafkaBootstrap the Kafka listeners, for {@link LoadKind#KAFKA}
     * @param topic an existing topic with {@code partitionCount} partitions
     * @param idlePartitions those of another existing topic, for {@link LoadKind#IDLE}; if empty, it uses {@code topic}
     * @param sendsPerSecond rate of each sender
     * @param group the consumer group id
     */
    public Load(
            Set<LoadKind> kinds,
            Bootstrap bootstrap,
            String kafkaBootstrap,
            HistoryWriter history,
            String topic,
            int partitionCount,
            List<TopicPartition> idlePartitions,
            int sendsPerSecond,
            String group) {
        this.kinds = Set.copyOf(kinds);
        this.bootstrap = bootstrap;
        this.kafkaBootstrap = kafkaBootstrap;
        this.history = history;
        this.context = WorkloadContext.of(history, topic, partitionCount, group);
        this.idle = idlePartitions.isEmpty() ? context : context.withPartitions(idlePartitions);
        this.kafkaProgress = new KafkaProgress(context.partitions());
        // Keys derive from values, so those of the other workloads would multiply the keys that every pass rewrites.
        this.compaction = new CompactionLoad(context.withOwnValues());
        for (LoadKind kind : LoadKind.values()) {
            if (kinds.contains(kind)) {
                add(kind, sendsPerSecond);
            }
        }
    }

    private void add(LoadKind kind, int sendsPerSecond) {
        switch (kind) {
            case MIXED -> mixed(sendsPerSecond);
            case RAW -> {
                sender(kind, sendsPerSecond, raw(process -> new RawSender(process, context, AckLevel.ALL)));
                sender(kind, sendsPerSecond, raw(process -> new RawSender(process, context, AckLevel.LEADER)));
                other(
                        kind,
                        2 * READS_PER_SECOND,
                        raw(process -> new RawReader(process, context, context.partitions())));
                other(kind, QUERIES_PER_SECOND, raw(process -> new RawCommitter(process, context)));
                other(kind, QUERIES_PER_SECOND, raw(process -> new EndOffsetPoller(process, context)));
            }
            case STORM -> {
                for (int i = 0; i < STORMS; i++) {
                    sender(kind, sendsPerSecond, raw(process -> new StormSender(process, context)));
                }
            }
            case MEMBERS -> {
                String group = context.group() + "-plain";
                for (int i = 0; i < MEMBERS; i++) {
                    crashTargets.add(other(
                            kind,
                            READS_PER_SECOND,
                            raw(process -> new RawMember(process, context, group, SESSION_MS))));
                }
                other(kind, QUERIES_PER_SECOND, process -> inspector(process, group));
            }
            case REGISTER -> {
                for (int i = 0; i < REGISTER_CLIENTS; i++) {
                    other(kind, 2 * QUERIES_PER_SECOND, raw(process -> new RegisterClient(process, context)));
                }
            }
            case ADMIN -> other(kind, QUERIES_PER_SECOND, raw(process -> new TopicChurn(process, context)));
            case MEMBERSHIP ->
                other(kind, MOVES_PER_SECOND, raw(process -> new MembershipChurn(process, context, false)));
            case IDLE -> {
                sender(kind, IDLE_SENDS_PER_SECOND, raw(process -> RawSender.forIdlePartitions(process, idle)));
                other(kind, 2 * READS_PER_SECOND, raw(process -> new RawReader(process, idle, idle.partitions())));
                other(kind, READS_PER_SECOND, process -> new Reader(process, history, bootstrap, idle.partitions()));
                other(kind, 1, raw(process -> new EndOffsetPoller(process, idle)));
            }
            case KAFKA -> kafka(sendsPerSecond);
            case MOVES -> other(kind, MOVES_PER_SECOND, process -> new Reassigner(process, context, admin()));
            case COMPACTION -> compaction(sendsPerSecond);
            case TRANSACTIONS -> transactions(sendsPerSecond);
        }
    }

    private void transactions(int sendsPerSecond) {
        LoadKind kind = LoadKind.TRANSACTIONS;
        TransactionLoad load = new TransactionLoad(context.group());
        int perSecond = Math.ceilDiv(sendsPerSecond, SENDS_PER_TRANSACTION);
        load.producers(context).forEach(factory -> sender(kind, perSecond, raw(factory)));
        sender(kind, perSecond, process -> new Transactor(process, context, bootstrap, load.libraryId()));
        other(kind, READS_PER_SECOND, process -> new Reader(process, history, bootstrap, context.partitions(), true));
        other(kind, 2 * READS_PER_SECOND, raw(process -> new CommittedReader(process, context)));
        if (!kinds.contains(LoadKind.MIXED) && !kinds.contains(LoadKind.RAW)) {
            // Plain records between those of transactions.
            sender(kind, sendsPerSecond, raw(process -> new RawSender(process, context, AckLevel.ALL)));
        }
    }

    private void kafka(int sendsPerSecond) {
        LoadKind kind = LoadKind.KAFKA;
        KafkaClients clients = new KafkaClients(kafkaBootstrap, context, kafkaProgress);
        for (TopicPartition partition : context.partitions()) {
            String compression = COMPRESSIONS.get(partition.partition() % COMPRESSIONS.size());
            sender(
                    kind,
                    sendsPerSecond,
                    process -> new KafkaSender(process, clients, List.of(partition), AckLevel.ALL, compression));
        }
        sender(
                kind,
                sendsPerSecond,
                process -> new KafkaSender(process, clients, context.partitions(), AckLevel.LEADER, "none"));
        String transactionalId = new TransactionLoad(context.group()).kafkaId();
        sender(
                kind,
                Math.ceilDiv(sendsPerSecond, SENDS_PER_TRANSACTION),
                process -> new KafkaTransactor(process, clients, transactionalId));
        other(kind, READS_PER_SECOND, process -> new KafkaReader(process, clients, false));
        other(kind, READS_PER_SECOND, process -> new KafkaReader(process, clients, true));
        for (KafkaMember.Protocol protocol : KafkaMember.Protocol.values()) {
            for (int i = 0; i < KAFKA_MEMBERS; i++) {
                crashTargets.add(
                        other(kind, QUERIES_PER_SECOND, process -> new KafkaMember(process, clients, protocol)));
            }
            other(kind, 1, process -> inspector(process, protocol.group(context.group())));
        }
    }

    private void compaction(int sendsPerSecond) {
        LoadKind kind = LoadKind.COMPACTION;
        compaction
                .writers()
                .forEach(factory -> sender(kind, Math.ceilDiv(sendsPerSecond, SENDS_PER_TRANSACTION), raw(factory)));
        other(kind, READS_PER_SECOND, raw(compaction::scanner));
        compaction.movers().forEach(factory -> other(kind, 1, raw(factory)));
        if (kinds.size() == 1) {
            // The other checkers need traffic on the main topic.
            sender(kind, sendsPerSecond, raw(process -> new RawSender(process, context, AckLevel.ALL)));
        }
    }

    private void mixed(int sendsPerSecond) {
        for (TopicPartition partition : context.partitions()) {
            sender(LoadKind.MIXED, sendsPerSecond, process -> sender(process, List.of(partition), STEADY));
        }
        for (Sender.Style style : OTHERS) {
            sender(LoadKind.MIXED, sendsPerSecond, process -> sender(process, context.partitions(), style));
        }
        for (int i = 0; i < READERS; i++) {
            other(
                    LoadKind.MIXED,
                    READS_PER_SECOND,
                    process -> new Reader(process, history, bootstrap, context.partitions()));
        }
        for (int i = 0; i < MEMBERS; i++) {
            other(
                    LoadKind.MIXED,
                    READS_PER_SECOND,
                    process -> new Member(process, history, bootstrap, context.group(), context.topic()));
        }
        other(LoadKind.MIXED, QUERIES_PER_SECOND, process -> inspector(process, context.group()));
    }

    private IntFunction<Client> raw(Function<ClientProcess, RawClient> factory) {
        return number -> new RealProcess(number, bootstrap, factory);
    }

    /** Creates an admin client with short timeouts. */
    private BalsaAdmin admin() {
        return new BalsaAdmin(bootstrap.with(Map.of("request.timeout.ms", "2000", "default.api.timeout.ms", "4000")));
    }

    private Sender sender(int process, List<TopicPartition> targets, Sender.Style style) {
        return new Sender(process, history, bootstrap, targets, style, context.values());
    }

    private Inspector inspector(int process, String group) {
        return new Inspector(process, history, admin(), group, context.partitions());
    }

    private void sender(LoadKind kind, int perSecond, IntFunction<Client> factory) {
        ClientRunner runner = new ClientRunner(kind, context, perSecond, factory);
        senders.add(runner);
        crashTargets.add(runner);
    }

    private ClientRunner other(LoadKind kind, int perSecond, IntFunction<Client> factory) {
        ClientRunner runner = new ClientRunner(kind, context, perSecond, factory);
        others.add(runner);
        return runner;
    }

    /** Starts all clients. The cluster must be healthy. */
    public void start() {
        if (kinds.contains(LoadKind.REGISTER)) {
            try (BalsaAdmin admin =
                    new BalsaAdmin(bootstrap.with(Map.of("default.api.timeout.ms", SETUP_TIMEOUT_MS)))) {
                admin.createTopic(new NewTopic(context.registerTopic(), 1, 0));
            }
        }
        senders.forEach(ClientRunner::start);
        others.forEach(ClientRunner::start);
    }

    /**
     * Waits until every kind of Kafka client, if there are any, has made progress on every partition.
     *
     * @throws IOException on a timeout
     */
    public void awaitKafkaProgress(long timeoutMs) throws IOException, InterruptedException {
        if (kinds.contains(LoadKind.KAFKA)) {
            kafkaProgress.await(timeoutMs);
        }
    }

    /** Tells the final read not to expect the brokers to keep time limits. */
    public void expectClockJumps() {
        hasClockJumps = true;
    }

    /** Crashes and replaces a producer or a group member. A crashed member does not leave its group. */
    public void crash(int pick) {
        List<ClientRunner> candidates = crashTargets.isEmpty() ? others : crashTargets;
        candidates.get(pick % candidates.size()).crash();
    }

    /**
     * Stops all clients gracefully, waiting for in-flight requests.
     *
     * @throws IllegalStateException if a client failed earlier, which is a harness bug
     */
    public void stop() {
        senders.forEach(ClientRunner::stop);
        senders.forEach(ClientRunner::join);
        others.forEach(ClientRunner::stop);
        others.forEach(ClientRunner::join);
    }

    /**
     * Reads each partition from beginning to end with a new consumer.
     *
     * @throws IOException on a timeout, which makes the run void
     */
    public void readAll(long timeoutMs) throws IOException {
        for (TopicPartition partition : context.partitions()) {
            readAll(List.of(partition), System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        }
        boolean hasIdleTopic = !idle.topic().equals(context.topic());
        if (hasIdleTopic) {
            readAll(idle.partitions(), System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        }
        if (kinds.contains(LoadKind.COMPACTION)) {
            for (Function<ClientProcess, FinalKeyReader> factory : compaction.finalReaders(hasClockJumps)) {
                readKeys(factory, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            }
        }
        if (kinds.contains(LoadKind.TRANSACTIONS) || kinds.contains(LoadKind.KAFKA)) {
            readCommitted(context, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            if (hasIdleTopic) {
                readCommitted(idle, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            }
        }
    }

    private void readKeys(Function<ClientProcess, FinalKeyReader> factory, long deadlineNanos) throws IOException {
        AtomicReference<FinalKeyReader> created = new AtomicReference<>();
        try (RealProcess process = new RealProcess(context.processes().getAndIncrement(), bootstrap, host -> {
            created.set(factory.apply(host));
            return created.get();
        })) {
            while (!Objects.requireNonNull(created.get()).isDone()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IOException("the final read timed out before every replica was fully compacted");
                }
                process.act();
            }
        }
    }

    /** @param timeoutNanos the limit for each partition and group */
    private void readCommitted(WorkloadContext topic, long timeoutNanos) throws IOException {
        AtomicReference<FinalCommittedReader> created = new AtomicReference<>();
        try (RealProcess process = new RealProcess(context.processes().getAndIncrement(), bootstrap, host -> {
            created.set(new FinalCommittedReader(host, topic));
            return created.get();
        })) {
            FinalCommittedReader reader = Objects.requireNonNull(created.get());
            while (!reader.isDone()) {
                String subject = reader.subject();
                long deadlineNanos = System.nanoTime() + timeoutNanos;
                while (!reader.isDone() && reader.subject().equals(subject)) {
                    if (System.nanoTime() - deadlineNanos > 0) {
                        throw new IOException("the final read of " + subject + " with read_committed timed out");
                    }
                    process.act();
                }
            }
        }
    }

    private void readAll(List<TopicPartition> partitions, long deadlineNanos) throws IOException {
        try (Reader reader = new Reader(context.processes().getAndIncrement(), history, bootstrap, partitions)) {
            for (TopicPartition partition : partitions) {
                drain(reader, partition, deadlineNanos);
            }
        }
    }

    private void drain(Reader reader, TopicPartition partition, long deadlineNanos) throws IOException {
        try {
            long end = reader.endOffset(partition, END_OFFSET_TIMEOUT);
            while (reader.position(partition) < end) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IOException("the final read of " + partition + " reached only offset "
                            + reader.position(partition) + " of " + end + " before timing out");
                }
                reader.act();
            }
            history.event(new HistoryEvent.Drained(partition.toString(), end));
        } catch (BalsaException e) {
            throw new IOException("the final read of " + partition + " failed: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        stop();
    }
}

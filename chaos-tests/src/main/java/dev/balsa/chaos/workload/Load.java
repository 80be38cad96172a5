package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.workload.RawWorkload.Role;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** Runs the concurrent clients of the selected workloads, and the final read of all partitions. */
public final class Load implements AutoCloseable {
    /** The number of partitions of the topic that {@link #flood} writes to. */
    public static final int FLOOD_PARTITIONS = 300;

    private static final int FLOOD_RECORD_BYTES = 100;

    /** One such sender per partition measures its unavailability. */
    private static final Sender.Style STEADY = new Sender.Style(AckLevel.ALL, true, 1);

    private static final List<Sender.Style> OTHERS = List.of(
            new Sender.Style(AckLevel.ALL, true, 5),
            new Sender.Style(AckLevel.ALL, false, 1),
            new Sender.Style(AckLevel.LEADER, false, 2),
            new Sender.Style(AckLevel.NONE, false, 2));
    private static final List<String> COMPRESSIONS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final int LIBRARY_APPENDERS = 12;
    private static final int KAFKA_MEMBERS = 2;
    private static final int MEMBERS = 3;
    private static final int SESSION_MS = 6_000;
    private static final int READERS = 2;
    private static final int READS_PER_SECOND = 20;
    private static final int QUERIES_PER_SECOND = 5;
    private static final int MOVES_PER_SECOND = 3;
    private static final int STEPS_PER_SECOND = 200;

    /** Below this rate of sends, the other clients slow down in proportion, or they alone fill a small machine. */
    private static final int FULL_PACE_SENDS_PER_SECOND = 20;

    private static final Duration END_OFFSET_TIMEOUT = Duration.ofSeconds(10);
    private static final String SETUP_TIMEOUT_MS = "30000";

    private final String kafkaBootstrap;
    private final Bootstrap bootstrap;

    private final WorkloadContext context;
    private final Topics topics;
    private final KafkaProgress kafkaProgress;
    private final Set<LoadKind> kinds;
    private final double sendsPerSecond;

    private final BackupLoad backups;
    private final BulkLoad bulk;
    private final RealMirrors mirrors;
    private volatile boolean hasClockJumps;
    private volatile BooleanSupplier isMembershipSuspended = () -> false;
    /** Stopped first, so that the other clients can read their records. */
    private final List<ClientRunner> senders = new ArrayList<>();

    private final List<ClientRunner> others = new ArrayList<>();
    /** Clients worth crashing: producers and partition owners. */
    private final List<ClientRunner> crashTargets = new ArrayList<>();

    /**
     * @param kafkaBootstrap the Kafka listeners, for {@link LoadKind#KAFKA}
     * @param shared names the history, the consumer group and an existing topic; any bulk topic must exist too
     * @param idlePartitions those of another existing topic, for {@link LoadKind#IDLE}; if empty, it uses the same
     * @param sendsPerSecond rate of each sender; a low one slows the other clients too
     */
    public Load(
            Set<LoadKind> kinds,
            Bootstrap bootstrap,
            String kafkaBootstrap,
            WorkloadContext shared,
            List<TopicPartition> idlePartitions,
            double sendsPerSecond) {
        this.kinds = Set.copyOf(kinds);
        this.sendsPerSecond = sendsPerSecond;
        this.bootstrap = bootstrap;
        this.kafkaBootstrap = kafkaBootstrap;
        this.backups = new BackupLoad(shared, RealProcess::clockMs);
        this.context = kinds.contains(LoadKind.BACKUPS) ? backups.context() : shared;
        this.bulk = new BulkLoad(shared.withTopic(shared.topic() + BulkLoad.SUFFIX, BulkLoad.PARTITIONS), bootstrap);
        this.mirrors = new RealMirrors(bootstrap, context);
        this.kafkaProgress = new KafkaProgress(context.partitions());
        this.topics = new Topics(
                context,
                idlePartitions.isEmpty() ? context : context.withPartitions(idlePartitions),
                List.of(),
                // Keys derive from values, so those of the other workloads would multiply the keys that passes rewrite.
                new CompactionLoad(context.withOwnValues(), () -> hasClockJumps ? Integer.MAX_VALUE : 0),
                new QueueLoad(context, QueueLoad.Cleanup.NONE, Set.of(QueueLoad.Variant.LIBRARIES)),
                new Topics.Group(context.group() + "-plain", MEMBERS, SESSION_MS));
        for (LoadKind kind : LoadKind.values()) {
            if (kinds.contains(kind)) {
                for (RawWorkload workload : RawWorkload.values()) {
                    workload.real()
                            .filter(use -> use.kind() == kind)
                            .ifPresent(use -> addRaw(
                                    workload, kind, use.role(), use.perSecond().applyAsDouble(sendsPerSecond)));
                }
                addOtherClients(kind);
            }
        }
        if (kinds.stream()
                .noneMatch(kind -> kind.writesRecords() && (kind != LoadKind.IDLE || idlePartitions.isEmpty()))) {
            // The checkers need traffic on the main topic. Under another name, it hides no workload that is stuck.
            addRaw(RawWorkload.QUORUM_SENDER, LoadKind.RAW, Role.SENDER, sendsPerSecond);
        }
    }

    private void addRaw(RawWorkload workload, LoadKind kind, Role role, double perSecond) {
        for (Function<ClientProcess, RawClient> factory : workload.clients(topics)) {
            add(kind, role, perSecond, number -> {
                RealProcess<RawClient> process = new RealProcess<>(number, bootstrap, factory);
                if (process.client() instanceof MembershipChurn churn) {
                    churn.suspendWhile(isMembershipSuspended);
                }
                return process;
            });
        }
    }

    /** Adds the clients that use a client library, and the plain traffic that a workload needs beside its own. */
    private void addOtherClients(LoadKind kind) {
        switch (kind) {
            case MIXED -> mixed();
            case MEMBERS ->
                other(
                        kind,
                        QUERIES_PER_SECOND,
                        process -> inspector(process, topics.group().id()));
            case IDLE -> other(kind, READS_PER_SECOND, process -> new Reader(process, topics.idle(), bootstrap, false));
            case KAFKA -> kafka();
            case MOVES -> other(kind, MOVES_PER_SECOND, process -> new Reassigner(process, context, admin()));
            case TRANSACTIONS -> transactions();
            case APPENDS -> {
                for (int i = 0; i < LIBRARY_APPENDERS; i++) {
                    sender(kind, sendsPerSecond, process -> new Appender(process, context, bootstrap));
                }
            }
            case BACKUPS -> backups();
            case QUEUES -> queues();
            case BULK -> bulk();
            case TIERING -> addRaw(RawWorkload.QUORUM_SENDER, kind, Role.SENDER, sendsPerSecond);
            default -> {}
        }
    }

    private void transactions() {
        LoadKind kind = LoadKind.TRANSACTIONS;
        String id = new TransactionLoad(context.group()).libraryId();
        sender(
                kind,
                TransactionLoad.perSecond(sendsPerSecond),
                process -> new Transactor(process, context, bootstrap, id));
        other(kind, READS_PER_SECOND, process -> new Reader(process, context, bootstrap, true));
        if (!kinds.contains(LoadKind.MIXED) && !kinds.contains(LoadKind.RAW)) {
            // Plain records between those of transactions.
            addRaw(RawWorkload.QUORUM_SENDER, kind, Role.SENDER, sendsPerSecond);
        }
    }

    private void bulk() {
        for (TopicPartition partition : bulk.context().partitions()) {
            WorkloadContext target = bulk.context().withPartitions(List.of(partition));
            sender(LoadKind.BULK, sendsPerSecond, process -> new Sender(process, target, bootstrap, STEADY));
        }
        other(LoadKind.BULK, 1, bulk::scanner);
    }

    private void backups() {
        LoadKind kind = LoadKind.BACKUPS;
        if (kinds.contains(LoadKind.COMPACTION)) {
            backups.add(topics.compaction());
        }
        addRaw(RawWorkload.QUORUM_SENDER, kind, Role.SENDER, sendsPerSecond);
        other(
                kind,
                STEPS_PER_SECOND,
                number -> new RealProcess<>(number, bootstrap, host -> new BackupOperator(host, backups)));
        backups.racers()
                .forEach(
                        racer -> sender(kind, STEPS_PER_SECOND, number -> new RealProcess<>(number, bootstrap, racer)));
    }

    private void queues() {
        LoadKind kind = LoadKind.QUEUES;
        QueueLoad queues = topics.queues();
        KafkaClients clients = new KafkaClients(kafkaBootstrap, context, kafkaProgress);
        for (QueueLedger ledger : queues.ledgers) {
            if (ledger.queue().hasLibraries()) {
                add(
                        kind,
                        Role.MEMBER,
                        READS_PER_SECOND,
                        process -> new KafkaShareWorker(process, clients, queues, ledger));
                add(
                        kind,
                        Role.MEMBER,
                        QUERIES_PER_SECOND,
                        process -> new LibraryQueueWorker(process, bootstrap, queues, ledger));
            }
        }
        addRaw(RawWorkload.QUORUM_SENDER, kind, Role.SENDER, sendsPerSecond);
    }

    private void kafka() {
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
                TransactionLoad.perSecond(sendsPerSecond),
                process -> new KafkaTransactor(process, clients, transactionalId));
        other(kind, READS_PER_SECOND, process -> new KafkaReader(process, clients, false));
        other(kind, READS_PER_SECOND, process -> new KafkaReader(process, clients, true));
        for (KafkaMember.Protocol protocol : KafkaMember.Protocol.values()) {
            for (int i = 0; i < KAFKA_MEMBERS; i++) {
                add(kind, Role.MEMBER, QUERIES_PER_SECOND, process -> new KafkaMember(process, clients, protocol));
            }
            other(kind, 1, process -> inspector(process, protocol.group(context.group())));
        }
    }

    private void mixed() {
        for (TopicPartition partition : context.partitions()) {
            sender(
                    LoadKind.MIXED,
                    sendsPerSecond,
                    process -> new Sender(process, context.withPartitions(List.of(partition)), bootstrap, STEADY));
        }
        for (Sender.Style style : OTHERS) {
            sender(LoadKind.MIXED, sendsPerSecond, process -> new Sender(process, context, bootstrap, style));
        }
        for (int i = 0; i < READERS; i++) {
            other(LoadKind.MIXED, READS_PER_SECOND, process -> new Reader(process, context, bootstrap, false));
        }
        for (int i = 0; i < MEMBERS; i++) {
            other(LoadKind.MIXED, READS_PER_SECOND, process -> new Member(process, context, bootstrap));
        }
        other(LoadKind.MIXED, QUERIES_PER_SECOND, process -> inspector(process, context.group()));
    }

    /** Creates an admin client with short timeouts. */
    private BalsaAdmin admin() {
        return new BalsaAdmin(bootstrap.with(Map.of("request.timeout.ms", "2000", "default.api.timeout.ms", "4000")));
    }

    private Inspector inspector(int process, String group) {
        return new Inspector(process, context, admin(), group);
    }

    private void sender(LoadKind kind, double perSecond, IntFunction<Client> factory) {
        add(kind, Role.SENDER, perSecond, factory);
    }

    private void other(LoadKind kind, double perSecond, IntFunction<Client> factory) {
        add(kind, Role.OTHER, perSecond, factory);
    }

    private void add(LoadKind kind, Role role, double perSecond, IntFunction<Client> factory) {
        double scaled = Math.max(perSecond * sendsPerSecond / FULL_PACE_SENDS_PER_SECOND, Math.min(1, sendsPerSecond));
        double paced = role == Role.SENDER ? perSecond : Math.min(perSecond, scaled);
        ClientRunner runner = new ClientRunner(kind, context, paced, factory);
        (role == Role.SENDER ? senders : others).add(runner);
        if (role != Role.OTHER) {
            crashTargets.add(runner);
        }
    }

    /** See {@link MembershipChurn#suspendWhile}. Call before {@link #start}. */
    public void suspendMembershipWhile(BooleanSupplier condition) {
        isMembershipSuspended = condition;
    }

    /** Starts all clients. The cluster must be healthy. */
    public void start() throws IOException {
        if (kinds.contains(LoadKind.QUEUES)) {
            Map<String, String> tiering = kinds.contains(LoadKind.TIERING) ? TieredTopics.configs(2_000, 1) : Map.of();
            runScript(
                    "creating the queues",
                    Long.parseLong(SETUP_TIMEOUT_MS),
                    (client, done) -> topics.queues().setUp(client, tiering, done));
        }
        if (kinds.contains(LoadKind.REGISTER)) {
            try (BalsaAdmin admin =
                    new BalsaAdmin(bootstrap.with(Map.of("default.api.timeout.ms", SETUP_TIMEOUT_MS)))) {
                admin.createTopic(new NewTopic(context.registerTopic(), 1, 0));
            }
        }
        if (kinds.contains(LoadKind.BULK)) {
            bulk.fill();
        }
        if (kinds.contains(LoadKind.MIRROR)) {
            mirrors.start();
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
        topics.queues().excuseShortDelays(Long.MIN_VALUE, Long.MAX_VALUE);
    }

    /** Crashes and replaces a producer or a group member. A crashed member does not leave its group. */
    public void crash(int pick) {
        List<ClientRunner> candidates = crashTargets.isEmpty() ? others : crashTargets;
        candidates.get(pick % candidates.size()).crash();
    }

    /** Blocks while a {@link Flooder} writes to its topic, which must exist. Notes the outcome in the history. */
    public void flood(int recordsPerSecond, long durationMs, BooleanSupplier isCancelled) {
        WorkloadContext topic = context.withTopic(context.topic() + Flooder.TOPIC_SUFFIX, FLOOD_PARTITIONS);
        try (RealProcess<Flooder> process =
                newProcess(host -> new Flooder(host, topic, recordsPerSecond, FLOOD_RECORD_BYTES))) {
            long endMs = process.nowMs() + durationMs;
            while (process.nowMs() < endMs && !isCancelled.getAsBoolean()) {
                process.act();
            }
            Flooder flooder = process.client();
            String outcome = "the flood wrote " + flooder.acknowledged() + " of " + flooder.offered() + " records";
            context.history().event(new HistoryEvent.Note(outcome, null));
        }
    }

    /** Reports that the cluster may lose what it acknowledges from now on. */
    public void beginRollback() {
        context.rollbacks().begin(RealProcess.clockMs());
    }

    /**
     * Replaces all clients, which remember lost state, as the operator must. Call once the cluster is healthy again.
     * The period ends while no client runs, since a prefetching one dates all its deliveries from its start.
     */
    public void endRollback() throws IOException, InterruptedException {
        List<ClientRunner> all =
                Stream.concat(senders.stream(), others.stream()).toList();
        all.forEach(ClientRunner::hold);
        try {
            while (all.stream().anyMatch(ClientRunner::hasClient)) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
            context.rollbacks().end(RealProcess.clockMs());
            if (kinds.contains(LoadKind.QUEUES)) {
                long timeoutMs = Long.parseLong(SETUP_TIMEOUT_MS);
                runScript("finding the ends of the queues", timeoutMs, topics.queues()::findNewRecords);
            }
        } finally {
            all.forEach(ClientRunner::release);
        }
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
        WorkloadContext idle = topics.idle();
        boolean hasIdleTopic = !idle.topic().equals(context.topic());
        if (hasIdleTopic) {
            readAll(idle.partitions(), System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        }
        if (kinds.contains(LoadKind.BULK)) {
            for (TopicPartition partition : bulk.context().partitions()) {
                readAll(List.of(partition), System.nanoTime() + BulkLoad.TIMEOUT_NANOS);
            }
        }
        if (kinds.contains(LoadKind.COMPACTION)) {
            if (kinds.contains(LoadKind.MEMBERSHIP)) {
                endDrains(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            }
            for (Function<ClientProcess, FinalKeyReader> factory :
                    topics.compaction().finalReaders(hasClockJumps)) {
                readKeys(factory, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            }
        }
        if (kinds.contains(LoadKind.QUEUES)) {
            auditQueues(timeoutMs);
        }
        if (kinds.contains(LoadKind.MIRROR)) {
            mirrors.finish();
        }
        if (kinds.contains(LoadKind.BACKUPS)) {
            finishBackups(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        }
        if (kinds.contains(LoadKind.TRANSACTIONS)
                || kinds.contains(LoadKind.KAFKA)
                || kinds.contains(LoadKind.BACKUPS)) {
            readCommitted(context, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            if (hasIdleTopic) {
                readCommitted(idle, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            }
            if (kinds.contains(LoadKind.BULK)) {
                readCommitted(bulk.context(), BulkLoad.TIMEOUT_NANOS);
            }
        }
    }

    private <C extends RawClient> RealProcess<C> newProcess(Function<ClientProcess, C> factory) {
        return new RealProcess<>(context.processes().getAndIncrement(), bootstrap, factory);
    }

    private void auditQueues(long timeoutMs) throws IOException {
        QueueLoad queues = topics.queues();
        try {
            runScript(
                    "draining the queues", timeoutMs, (client, done) -> new QueueAudit(queues, client).original(done));
        } finally {
            queues.checkDeliveries();
            context.history().event(new HistoryEvent.Note(queues.coverage.toString(), null));
        }
    }

    private void runScript(String name, long timeoutMs, BiConsumer<ScriptedClient, Runnable> steps) throws IOException {
        try (RealProcess<ScriptedClient> process = newProcess(host -> new ScriptedClient(host, context))) {
            long deadlineMs = process.nowMs() + timeoutMs;
            AtomicBoolean isDone = new AtomicBoolean();
            steps.accept(process.client(), () -> isDone.set(true));
            while (!isDone.get()) {
                if (process.nowMs() > deadlineMs) {
                    throw new IOException(
                            name + " timed out: " + process.client().obstacle());
                }
                process.act();
            }
        }
    }

    private void finishBackups(long deadlineNanos) throws IOException {
        try (RealProcess<BackupOperator> process = newProcess(host -> new BackupOperator(host, backups))) {
            process.client().finish();
            while (!process.client().isDone()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IOException("the last backup and restore timed out: "
                            + process.client().obstacle());
                }
                process.act();
            }
        }
        context.history().event(new HistoryEvent.Note(backups.coverage.toString(), null));
    }

    /** The final read of a compacted topic makes each replica the leader, but a drained broker resigns at once. */
    private void endDrains(long deadlineNanos) throws IOException {
        try (RealProcess<MembershipChurn> process = newProcess(host -> new MembershipChurn(host, context, false))) {
            process.client().finish();
            while (!process.client().hasEndedDrains()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IOException("ending the drains of brokers timed out");
                }
                process.act();
            }
        }
    }

    private void readKeys(Function<ClientProcess, FinalKeyReader> factory, long deadlineNanos) throws IOException {
        try (RealProcess<FinalKeyReader> process = newProcess(factory)) {
            while (!process.client().isDone()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IOException("the final read timed out before every replica was fully compacted");
                }
                process.act();
            }
        }
    }

    /** @param timeoutNanos the limit for each partition and group */
    private void readCommitted(WorkloadContext topic, long timeoutNanos) throws IOException {
        try (RealProcess<FinalCommittedReader> process =
                newProcess(host -> new FinalCommittedReader(host, context, topic.partitions()))) {
            FinalCommittedReader reader = process.client();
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
        try (Reader reader = new Reader(
                context.processes().getAndIncrement(), context.withPartitions(partitions), bootstrap, false)) {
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
            context.history().event(new HistoryEvent.Drained(partition.toString(), end));
        } catch (BalsaException e) {
            throw new IOException("the final read of " + partition + " failed: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        mirrors.cancel();
        stop();
    }
}

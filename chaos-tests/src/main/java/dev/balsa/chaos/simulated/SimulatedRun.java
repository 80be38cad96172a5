package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.OperatorPlan;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.SwarmPlan;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.chaos.workload.FinalCommittedReader;
import dev.balsa.chaos.workload.FinalKeyReader;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.SessionReader;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.Topics;
import dev.balsa.chaos.workload.TransactionLoad;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.TopicPartition;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one seed: cluster formation, a workload under faults, a healed phase that must make progress, and a final
 * read. Runs on the calling thread in simulated time.
 */
public final class SimulatedRun {
    private static final String TOPIC = "orders";
    private static final String GROUP = "readers";
    private static final int PARTITIONS = 2;
    private static final int IDLE_PARTITIONS = 12;
    private static final int SWARM_IDLE_PARTITIONS = 6;
    private static final long MIN_IDLE_OPERATIONS = 100;
    private static final int REPLICAS = 3;
    private static final long MAX_EVENTS = 20_000_000;
    private static final long SETUP_MS = 30_000;
    private static final long QUIET_MS = 1_000;
    private static final long HEALED_MS = 4_000;
    /**
     * Lets the slow clients write to every partition and reach their minimum, even if the faults let nothing succeed.
     */
    private static final long IDLE_HEALED_MS = 12_000;
    /** The call timeout plus time for the response to arrive. */
    private static final long LAST_CALLS_MS = RawClient.MAX_TIMEOUT_MS + 1_000;

    private static final long FINAL_READ_MS = 30_000;
    private static final long SETTLE_MS = 60_000;
    /** Operator faults take many seconds each, and a lighter load keeps such a seed cheap. */
    private static final int OPERATOR_SLOWDOWN = 10;

    private static final long MIN_OPERATOR_OPERATIONS = 300;
    private static final long CREATE_PAUSE_MS = 200;
    private static final long WATCH_PAUSE_MS = 75;
    private static final long STEP_MS = 50;

    private static final long GAP_MIN_MS = 700;
    private static final long GAP_MAX_MS = 2_500;
    private static final long PERIOD_MS = 8_000;

    /**
     * No more members than partitions, so that a rejoining member takes a partition from another, which then sends
     * stale commits.
     */
    private static final Topics.Group MEMBERS = new Topics.Group(GROUP, PARTITIONS, 3_000);

    private final long seed;
    private final Set<Feature> features;
    private final boolean isSwarm;
    private final boolean hasTransactions;

    /** Whether the main topic is the idle one. */
    private final boolean isIdle;

    private final EventQueue queue = new EventQueue(MAX_EVENTS);
    private final Trace trace;
    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final List<SimulatedMachine> machines = new ArrayList<>();
    private final Plan plan;
    private final SimulatedHistory history;
    private final SimulatedClientContext context;
    private final SimulatedWorkload workload;
    private final SimulatedClientProcess watcherProcess;
    private final LeaderWatcher watcher;
    private final SimulatedClientProcess adminProcess;
    private final SimulatedAdmin admin;
    private final SimulatedInjector injector;
    private final @Nullable SimulatedMembership membership;
    private final boolean hasCompaction;
    private final Topics topics;
    private final @Nullable RetentionLoad retention;
    private final ServiceOracle services;
    private final Coverage coverage = new Coverage();
    private final Bucket bucket = new Bucket(coverage);
    private final @Nullable BackupLoad backupLoad;
    private final @Nullable SimulatedQueues queues;

    /** The options of the topics that keep their records. */
    private final Map<String, String> topicConfigs;

    private final ClassicGroupOracle classicOracle = new ClassicGroupOracle();
    private final List<ClassicGroupClient> classicMembers = new ArrayList<>();

    private SimulatedRun(long seed, SimulatedOptions options) {
        this.seed = seed;
        this.features = options.features(seed);
        this.isSwarm = options.swarm();
        this.hasTransactions = features.contains(Feature.TRANSACTIONS);
        this.isIdle = options.load() == LoadKind.IDLE;
        trace = new Trace(queue, options.lines());
        world = SimulatedWorld.of(seed, queue, trace);
        network = new SimulatedNetwork(world);
        int brokers = options.brokers() > 0
                ? options.brokers()
                : (world.random("size").chance(0.8) && !features.contains(Feature.MEMBERSHIP) ? 3 : 5);
        plan = plan(seed, options);
        history = new SimulatedHistory(world, header(brokers, options));
        for (int id = 1; id <= brokers; id++) {
            machines.add(new SimulatedMachine(world, network, id, brokers, this::onBrokerExit));
        }
        WorkloadContext main = WorkloadContext.of(history, TOPIC, isIdle ? IDLE_PARTITIONS : PARTITIONS, GROUP);
        backupLoad = features.contains(Feature.BACKUPS) ? new BackupLoad(main, world::nowMs, coverage) : null;
        Randomness tiering = world.random("tiering");
        topicConfigs = features.contains(Feature.TIERING)
                ? TieredTopics.configs(tiering.between(500, 3_000), tiering.pick(List.of(1, 1, 2_000)))
                : Map.of();
        if (hasStore()) {
            machines.forEach(machine -> machine.connect(bucket));
        }
        context = new SimulatedClientContext(
                world,
                network,
                backupLoad == null ? main : backupLoad.context(),
                machines.stream().map(SimulatedMachine::id).toList(),
                options.operatorFaults() > 0 || options.membership() ? OPERATOR_SLOWDOWN : 1);

        hasCompaction = features.contains(Feature.COMPACTION);
        topics = topics(context.workload(), SimulatedQueues.draw(context, features, coverage), features, isSwarm);
        queues = features.contains(Feature.QUEUES) ? new SimulatedQueues(context, machines, topics.queues()) : null;
        workload = new SimulatedWorkload(context, topics);
        retention = hasRetention(features) ? new RetentionLoad(context, machines, features) : null;
        if (isSwarm && world.random("balance").chance(0.5)) {
            machines.forEach(machine -> machine.addOptions(Map.of("leader.rebalance.delay.ms", "2000")));
        }
        if (features.contains(Feature.SEGMENT_COPIES)) {
            machines.forEach(machine -> machine.addOptions(Map.of("replica.copy.min.lag.bytes", "1")));
        }
        if (hasCompaction || retention != null || queues != null) {
            machines.forEach(machine -> machine.addOptions(CompactionLoad.BROKER_OPTIONS));
        }
        if (features.contains(Feature.FOLLOWER_READS)) {
            machines.forEach(machine -> machine.addOptions(Map.of("broker.rack", SessionReader.rackOf(machine.id()))));
        }
        adminProcess = context.newProcess();
        admin = new SimulatedAdmin(adminProcess, context.workload(), machines);
        watcherProcess = context.newProcess();
        watcher = new LeaderWatcher(watcherProcess, context.workload(), transactionalIds(features));
        injector = new SimulatedInjector(context, history, machines, watcher, workload, admin);
        services = new ServiceOracle(context, injector);
        membership = features.contains(Feature.MEMBERSHIP) ? new SimulatedMembership(context, machines) : null;
        if (features.contains(Feature.CLASSIC_GROUPS)) {
            for (String instanceId : List.of("", "", "static")) {
                classicMembers.add(
                        new ClassicGroupClient(context, machines, classicOracle, classicMembers.size(), instanceId));
            }
        }
    }

    static long us(long ms) {
        return TimeUnit.MILLISECONDS.toMicros(ms);
    }

    /** Returns the fault plan for this seed and options. */
    public static Plan plan(long seed, SimulatedOptions options) {
        Plan given = options.plan();
        if (given != null) {
            return given;
        }
        Set<Feature> features = options.features(seed);
        Set<FaultKind> kinds = EnumSet.copyOf(SimulatedInjector.KINDS);
        if (options.swarm() && !features.contains(Feature.CLOCK_JUMPS)) {
            kinds.remove(FaultKind.CLOCK_JUMP);
        }
        List<String> partitions = new ArrayList<>();
        IntStream.range(0, PARTITIONS).forEach(number -> partitions.add(TOPIC + "-" + number));
        if (hasRetention(features)) {
            RetentionLoad.TOPICS.forEach(topic -> partitions.add(topic + "-0"));
        }
        if (features.contains(Feature.QUEUES)) {
            partitions.add(TOPIC + QueueLoad.JOBS_SUFFIX + "-0");
        }
        // A membership change needs a few seconds with a controller.
        int stretch = options.membership() ? 3 : 1;
        PlanOptions ordinary = new PlanOptions(
                stretch * options.faultsMs(),
                GAP_MIN_MS,
                (options.swarm() ? 2 : stretch) * GAP_MAX_MS,
                PERIOD_MS,
                0,
                0,
                kinds,
                partitions,
                features.contains(Feature.GROUPS) ? List.of(GROUP) : List.of(),
                transactionalIds(features));
        if (options.swarm()) {
            return SwarmPlan.generate(seed, ordinary, features);
        }
        return options.operatorFaults() > 0
                ? OperatorPlan.generate(seed, ordinary, options.operatorFaults())
                : PlanGenerator.generate(seed, ordinary);
    }

    private static Topics topics(WorkloadContext main, QueueLoad queues, Set<Feature> features, boolean isSwarm) {
        List<WorkloadContext> moved = new ArrayList<>(retentionTopics(main, features));
        moved.add(main);
        archive(main, features).ifPresent(moved::add);
        if (features.contains(Feature.QUEUES)) {
            moved.add(queues.jobs());
        }
        WorkloadContext idle = isSwarm ? main.withTopic(TOPIC + "-idle", SWARM_IDLE_PARTITIONS) : main;
        return new Topics(main, idle, moved, new CompactionLoad(main), queues, MEMBERS);
    }

    private static List<WorkloadContext> retentionTopics(WorkloadContext main, Set<Feature> features) {
        return hasRetention(features)
                ? RetentionLoad.TOPICS.stream()
                        .map(name -> main.withTopic(name, 1))
                        .toList()
                : List.of();
    }

    /** Its oracle does not excuse what a rollback without a witness loses. */
    private static Optional<WorkloadContext> archive(WorkloadContext main, Set<Feature> features) {
        return features.contains(Feature.TIERING) && !features.contains(Feature.UNWITNESSED_ROLLBACK)
                ? Optional.of(main.withTopic(TieringLoad.TOPIC, 1))
                : Optional.empty();
    }

    private boolean hasStore() {
        return features.contains(Feature.TIERING) || features.contains(Feature.BACKUPS);
    }

    private static boolean hasRetention(Set<Feature> features) {
        return features.stream().anyMatch(Feature::deletesRecords);
    }

    private static List<String> transactionalIds(Set<Feature> features) {
        return features.contains(Feature.TRANSACTIONS) ? new TransactionLoad(GROUP).rawIds() : List.of();
    }

    private HistoryHeader header(int brokers, SimulatedOptions options) {
        return new HistoryHeader(
                "simulated cluster",
                seed,
                brokers,
                PlanText.lines(plan),
                options.replayCommand(seed),
                "1970-01-01T00:00:00Z",
                false,
                minimumActivity(options),
                HistoryHeader.Limits.DEFAULT);
    }

    private static HistoryHeader.MinimumActivity minimumActivity(SimulatedOptions options) {
        if (options.swarm() || options.load() == LoadKind.IDLE || options.load() == LoadKind.COMPACTION) {
            return new HistoryHeader.MinimumActivity(MIN_IDLE_OPERATIONS, 1);
        }
        return options.operatorFaults() > 0 || options.membership()
                ? new HistoryHeader.MinimumActivity(MIN_OPERATOR_OPERATIONS, 1)
                : HistoryHeader.MinimumActivity.DEFAULT;
    }

    /** Runs a seed to completion or to its first violation. Thread-safe. */
    public static SimulatedResult run(long seed, SimulatedOptions options) {
        return new SimulatedRun(seed, options).run();
    }

    /**
     * Runs only the creation of the cluster, with the plan's bootstrap crashes, until it has a topic and is healthy.
     *
     * @return the most disk operations that one start of a broker took until the broker was ready
     * @throws InvariantViolation if the cluster does not become healthy
     */
    static long bootstrap(long seed, SimulatedOptions options) {
        SimulatedRun run = new SimulatedRun(seed, options);
        run.formCluster();
        return run.machines.stream()
                .mapToLong(SimulatedMachine::startupOperations)
                .max()
                .orElseThrow();
    }

    private SimulatedResult run() {

        Throwable violation = null;
        try {
            formCluster();
            runPhases();
        } catch (InvariantViolation e) {
            violation = e;
        }
        if (queues != null) {
            topics.queues().checkDeliveries();
        }
        CheckResult checkResult;
        try {
            // An aborted run is checked too: a stuck cluster must not hide a safety violation.
            checkResult = HistoryChecker.check(history);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new SimulatedResult(
                seed,
                machines.size(),
                features,
                queue.events(),
                queue.nowUs() / 1_000,
                trace.hash(),
                machines.stream().mapToLong(SimulatedMachine::copiedBytes).sum(),
                coverage,
                history,
                checkResult,
                violation,
                trace.tail());
    }

    /** Starts the brokers on empty disks and creates the topics. */
    private void formCluster() {
        injector.bootstrap(plan);
        checkedTopics().forEach(topic -> create(topic, topicConfigs));
        archive(context.workload(), features).ifPresent(topic -> create(topic, topicConfigs));
        if (isSwarm) {
            create(context.workload().withTopic(ServiceProbe.TOPIC, 1), Map.of());
            admin.onHealthy(services::onHealthy);
        }
        if (retention != null) {
            retentionTopics(context.workload(), features)
                    .forEach(topic -> create(topic, retention.initialConfigs(topic.topic())));
        }
        await("the crashes during bootstrap are over", SETUP_MS, injector::isIdle);
        adminProcess.start(admin, admin::pauseMs);
        awaitHealthy();
    }

    private void create(WorkloadContext topic, Map<String, String> configs) {
        SimulatedClientProcess process = context.newProcess();
        TopicCreator creator = new TopicCreator(process, topic, REPLICAS, configs);
        process.start(creator, () -> CREATE_PAUSE_MS);
        await("the topic is created", SETUP_MS, creator::isCreated);
        process.stop();
    }

    /** Returns the topics whose records the history lists. */
    private List<WorkloadContext> checkedTopics() {
        return isSwarm && features.contains(Feature.IDLE)
                ? List.of(context.workload(), topics.idle())
                : List.of(context.workload());
    }

    private void runPhases() {
        if (queues != null) {
            queues.setUp(topicConfigs);
        }
        phase(Phase.QUIET);
        watcherProcess.start(watcher, () -> WATCH_PAUSE_MS * (isSwarm ? 4 : Math.ceilDiv(context.slowdown(), 2)));
        if (isSwarm) {
            workload.startSwarm(features);
        } else if (hasTransactions) {
            workload.startTransactions();
        } else if (hasCompaction) {
            workload.startCompaction();
        } else if (isIdle) {
            awaitQuiescence();
            workload.startIdle();
        } else {
            // Not in the three-broker runs, whose seeds the mutants are tuned to.
            workload.startRaw(machines.size() > REPLICAS && membership == null);
        }
        if (membership != null) {
            membership.start();
        }
        if (retention != null) {
            retention.start();
        }
        if (queues != null) {
            queues.start();
        }
        classicMembers.forEach(ClassicGroupClient::start);
        Optional<SimulatedShareGroup> shareGroup = Optional.ofNullable(queues)
                .filter(_ -> features.contains(Feature.CLASSIC_GROUPS))
                .map(_ -> new SimulatedShareGroup(context, machines));
        shareGroup.ifPresent(SimulatedShareGroup::start);
        Optional<TieringLoad> tiering = archive(context.workload(), features)
                .map(_ -> new TieringLoad(context, topicConfigs, features, coverage));
        Optional<SimulatedBackups> backups = Optional.ofNullable(backupLoad).map(this::startBackups);
        advance(QUIET_MS);
        phase(Phase.FAULTS);
        injector.schedule(plan);
        advanceUntil(injector::isFinished);
        phase(Phase.HEALED);
        if (membership != null) {
            membership.finish();
            await("the membership changes are complete", SETTLE_MS, membership::isSettled);
            awaitHealthy();
            await(
                    "every partition is led by its preferred leader, and removed replicas are deleted",
                    SETTLE_MS,
                    membership::isTidy);
        }
        awaitHealthy();
        classicMembers.forEach(ClassicGroupClient::settle);
        backups.ifPresent(SimulatedBackups::onHealed);
        advance(isIdle ? IDLE_HEALED_MS : HEALED_MS);
        await(
                "the classic group is stable",
                SETTLE_MS,
                () -> classicMembers.stream().allMatch(ClassicGroupClient::isStable));
        if (isSwarm) {
            await("the healthy cluster has served a probe", SETTLE_MS, services::isSatisfied);
        }
        classicMembers.forEach(ClassicGroupClient::stop);
        shareGroup.ifPresent(SimulatedShareGroup::finish);
        if (retention != null) {
            retention.stop();
        }
        adminProcess.stop();
        watcherProcess.stop();
        workload.stop();
        if (queues != null) {
            queues.stop();
        }
        tiering.ifPresent(TieringLoad::stop);
        backups.ifPresent(SimulatedBackups::stop);
        advance(LAST_CALLS_MS);
        if (isIdle) {
            awaitQuiescence();
        }
        phase(Phase.FINAL_READ);
        List<FinalReader> readers = new ArrayList<>();
        long finalReadMs = world.nowMs();
        List<TopicPartition> partitions = checkedTopics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        for (TopicPartition partition : partitions) {
            readers.add(startFinalRead(process -> new FinalReader(process, context.workload(), partition)));
        }
        await(
                "the final read is complete",
                FINAL_READ_MS,
                () -> readers.stream().allMatch(FinalReader::isDrained));
        if (retention != null) {
            await("the expiring topics are read", FINAL_READ_MS, () -> retention.isScannedSince(finalReadMs));
            retention.expireEverything();
            await(
                    "expiry",
                    "every record of the expiring topics has expired",
                    SETTLE_MS,
                    retention::hasEverythingExpired);
        }
        tiering.ifPresent(load -> load.awaitScanSince(finalReadMs));
        if (hasTransactions || backups.isPresent()) {
            FinalCommittedReader reader = startFinalRead(process ->
                    new FinalCommittedReader(process, context.workload().withPartitions(partitions)));
            await("the final read with read_committed is complete", FINAL_READ_MS, reader::isDone);
        }
        if (hasCompaction) {
            List<FinalKeyReader> keyReaders =
                    topics
                            .compaction()
                            .finalReaders(PlanGenerator.kindsOf(plan).contains(FaultKind.CLOCK_JUMP))
                            .stream()
                            .map(this::startFinalRead)
                            .toList();
            await(
                    "every replica is fully compacted",
                    SETTLE_MS,
                    () -> keyReaders.stream().allMatch(FinalKeyReader::isDone));
        }
        if (queues != null) {
            queues.audit();
        }
        if (hasStore()) {
            BucketAudit audit =
                    startFinalRead(process -> new BucketAudit(process, context.workload(), bucket, machines));
            if (features.contains(Feature.UNWITNESSED_ROLLBACK)) {
                audit.takeOverFirst();
            }
            new Waiter(world).until("at-rest", audit::isDone, audit::finding);
        }
        if (queues != null) {
            Optional.ofNullable(retention).ifPresent(RetentionLoad::close);
            tiering.ifPresent(TieringLoad::close);
            queues.awaitQuiescence();
        }
        if (features.contains(Feature.CLUSTER_RESTORE)) {
            backups.orElseThrow().restoreIntoNewCluster(queues);
        }
        // A returning witness quarantines its intact directory on purpose.
        if (!PlanGenerator.kindsOf(plan).contains(FaultKind.RESTORE_WITHOUT_WITNESS)) {
            machines.forEach(SimulatedMachine::checkQuarantine);
        }
        checkSecurityImages();
        phase(Phase.END);
        classicOracle.verify();
    }

    private SimulatedBackups startBackups(BackupLoad load) {
        checkedTopics().stream().skip(1).forEach(topic -> load.add(topic, false));
        archive(context.workload(), features).ifPresent(topic -> load.add(topic, false));
        if (retention != null) {
            retentionTopics(context.workload(), features)
                    .forEach(topic -> load.add(topic, retention.mayBeCompacted(topic.topic())));
        }
        if (hasCompaction) {
            load.add(topics.compaction());
        }
        if (queues != null) {
            load.add(topics.queues().jobs(), topics.queues().isCompacted());
        }
        return new SimulatedBackups(context, machines, load);
    }

    /** The reader joins no workload, since its operation count depends only on how much was written. */
    private <R extends RawClient> R startFinalRead(Function<ClientProcess, R> factory) {
        SimulatedClientProcess process = context.newProcess();
        R reader = factory.apply(process);
        process.start(reader, () -> 1);
        return reader;
    }

    private void awaitQuiescence() {

        await(
                "the idle partitions and the internal groups are quiescent",
                SETTLE_MS,
                () -> machines.stream()
                                        .mapToInt(SimulatedMachine::quiescentReplicas)
                                        .sum()
                                >= IDLE_PARTITIONS * REPLICAS + machines.size()
                        && machines.stream().noneMatch(SimulatedMachine::hasAwakeReplicas));
    }

    /** Only the controller's image is read through the API, but every broker enforces its own. */
    private void checkSecurityImages() {
        Map<Long, SecurityImage> byVersion = new HashMap<>();
        for (SimulatedMachine machine : machines) {
            MetadataImage image = machine.image();
            SecurityImage other = byVersion.putIfAbsent(image.version(), image.security());
            if (other != null && !other.equals(image.security())) {
                throw new InvariantViolation(
                        "security",
                        "At index " + image.version() + ", broker " + machine.id() + " has " + image.security()
                                + " and another has " + other);
            }
        }
    }

    private void awaitHealthy() {
        AtomicBoolean isHealthy = new AtomicBoolean();
        admin.whenHealthy(false, () -> isHealthy.set(true));
        advanceUntil(isHealthy::get);
    }

    /** Waits for a condition that has a timeout of its own. */
    private void advanceUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            advance(STEP_MS);
        }
    }

    private void phase(Phase phase) {
        history.event(new HistoryEvent.PhaseBegan(phase));
    }

    private void advance(long ms) {
        queue.runUntil(queue.nowUs() + us(ms));
    }

    private void await(String what, long limitMs, BooleanSupplier condition) {
        await("liveness", what, limitMs, condition);
    }

    private void await(String invariant, String what, long limitMs, BooleanSupplier condition) {
        long untilUs = queue.nowUs() + us(limitMs);
        while (!condition.getAsBoolean()) {
            if (queue.nowUs() >= untilUs) {
                throw new InvariantViolation(invariant, "Timed out after " + limitMs + " ms waiting until " + what);
            }
            advance(STEP_MS);
        }
    }

    private void onBrokerExit(SimulatedMachine machine, String reason) {
        history.event(new HistoryEvent.Note(reason, machine.id()));
        history.event(new HistoryEvent.BrokerExited(machine.id(), 1, false));
    }
}

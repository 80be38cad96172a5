package dev.balsa.chaos.simulated;

import dev.balsa.broker.cluster.replica.RebuildTrigger;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.server.Broker;
import dev.balsa.broker.server.BrokerDependencies;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.Node;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.Halt;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated machine: a disk, a clock, a CPU and at most one broker process. */
final class SimulatedMachine {
    /** Notified when a broker exits on its own. */
    interface ExitListener {
        void onExit(SimulatedMachine machine, String reason);
    }

    /** Notified when a replica begins to act as the leader of a term. */
    interface ElectionListener {
        void onElected(GroupDescriptor replica, int term);
    }

    private record Backup(CrashFs disk, MemoryStateStore state) {}

    /** A planned crash happens after this time at the latest, since a waiting node does not use its disk. */
    private static final long CRASH_TIMEOUT_US = 4_000_000;

    static final Path DATA = Path.of("/data");
    private static final Path QUARANTINE = DATA.resolve("quarantine");
    private static final long EPOCH_MS = 1_700_000_000_000L;
    private static final double LATE_JOURNAL_CHANCE = 0.15;
    private static final long BACKGROUND_INTERVAL_US = 10_000;
    private static final long RESTART_DELAY_US = 500_000;
    private static final int MAX_ITERATIONS = 100_000;
    private static final long SYNC_MIN_US = 80;
    private static final long SYNC_MAX_US = 900;

    /** A power cut happens within this many disk operations, or after the timeout below. */
    private static final int MAX_CHANGES_TO_CUT = 40;

    private static final long CUT_AFTER_US = 20_000;
    private static final int LOST_BATCHES = 50;
    private static final String FAILED_START = "failed to start: ";

    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final int id;

    /** Added to broker ids to get host numbers; not 0 on a machine that runs a copy. */
    private final int firstHost;

    private final ExitListener exitListener;
    private final Randomness random;
    private CrashFs disk;
    private MemoryStateStore state = new MemoryStateStore();
    private long wallOffsetMs;
    private FeatureRange featureLevels = FeatureRange.SUPPORTED;

    private SimulatedLimits limits = SimulatedLimits.DEFAULT;
    private long clockErrorMs;
    private Consumer<MetadataImage> imageWatcher = _ -> {};
    private long watchedVersion = -1;
    private ElectionListener electionListener = (_, _) -> {};
    private int syncDelayMs;
    private final List<Integer> cpuLimits = new ArrayList<>(List.of(SimulatedCpu.UNLIMITED));
    private int starts;

    /** The number of initial controllers, whose ids start at 1. */
    private final int controllers;

    private Misconfiguration mistake = Misconfiguration.NONE;
    private @Nullable Backup backup;
    private @Nullable FaultyStore objectStore;
    private boolean mayBeRolledBack;
    private boolean changesMembership;
    private boolean hasKafkaListener;
    private final Map<String, String> extraOptions = new TreeMap<>();
    private @Nullable Duration offsetRetention;
    private int disruptions;
    private long earlierCopiedBytes;
    private long operationsAtStart = -1;
    private long startupOperations;
    private @Nullable Runnable afterCrash;
    private @Nullable Node node;
    private @Nullable SimulatedProcess process;
    private @Nullable SimulatedThreads threads;
    private @Nullable SimulatedPlatform platform;
    private boolean hasJournal;
    private boolean isJournalDue;
    private boolean isJournalIdle;
    private int maxJournals;
    private boolean isIterationDue;
    private boolean hasIterated;
    private boolean isLoopStuck;
    private boolean isCutPending;
    /** From a power cut until the next successful start, the disk may lack segments that the journal can rebuild. */
    private boolean hasLostPower;
    /** Whether the disk was filled meanwhile, which has taken the space of those segments. */
    private boolean wasFilledAfterPowerCut;

    private @Nullable String fatal;
    private ReplicaHalts halts = new ReplicaHalts();
    private boolean hasLostData;
    private boolean mayHalt;

    /** Set from the moment at which the process handles SIGTERM. */
    private @Nullable SimulatedShutdown shutdown;

    private boolean isShutDown;
    private final List<Runnable> afterExit = new ArrayList<>();
    private Predicate<String> startFailureHandler = _ -> false;

    SimulatedMachine(
            SimulatedWorld world, SimulatedNetwork network, int id, int controllers, ExitListener exitListener) {
        this(world, network, id, 0, controllers, exitListener);
    }

    SimulatedMachine(
            SimulatedWorld world,
            SimulatedNetwork network,
            int id,
            int firstHost,
            int controllers,
            ExitListener exitListener) {
        this.firstHost = firstHost;
        this.controllers = controllers;
        this.world = world;
        this.network = network;
        this.id = id;
        this.exitListener = exitListener;
        this.random = world.random("machine-" + host());
        this.disk = new CrashFs(random.nextLong());
    }

    int id() {
        return id;
    }

    int initialControllers() {
        return controllers;
    }

    int host() {
        return firstHost + id;
    }

    /** Returns a stopped machine with this broker's id and an empty disk, configured with no address of the cluster. */
    SimulatedMachine emptyTwin() {
        return emptyTwin((_, _) -> {});
    }

    SimulatedMachine emptyTwin(ExitListener listener) {
        SimulatedMachine twin = new SimulatedMachine(world, network, id, Hosts.FIRST_COPY, controllers, listener);
        twin.extraOptions.putAll(extraOptions);
        return twin;
    }

    /** Returns a stopped machine of another cluster, with this one's options. */
    SimulatedMachine inNewCluster(int brokerId, int size, ExitListener listener) {
        SimulatedMachine other = new SimulatedMachine(world, network, brokerId, Hosts.FIRST_RESTORED, size, listener);
        other.extraOptions.putAll(extraOptions);
        return other;
    }

    /** Sets the object store for the following starts. */
    void connect(Bucket bucket) {
        objectStore = new FaultyStore(world, bucket, host());
        addOptions(TieredTopics.brokerOptions(bucket.url()));
    }

    boolean hasStore() {
        return objectStore != null;
    }

    FaultyStore store() {
        return Objects.requireNonNull(objectStore, "the run has no object store");
    }

    /** Returns the names of a partition's segment files. */
    List<String> segments(String partition) {
        return disk.list(DATA.resolve("topics").resolve(partition)).stream()
                .filter(name -> name.endsWith(".log"))
                .toList();
    }

    /** As {@link #emptyTwin}, but with a crash-consistent copy of the disk. */
    SimulatedMachine copy() {
        SimulatedMachine copy = emptyTwin();
        copyDiskTo(copy);
        return copy;
    }

    void copyDiskTo(SimulatedMachine other) {
        other.disk = disk.afterPowerCut(random);
        other.state = state.crashed(Integer.MAX_VALUE);
    }

    /** Reports the broker's metadata after each event that changed it. */
    void watchImages(Consumer<MetadataImage> watcher) {
        imageWatcher = imageWatcher.andThen(watcher);
    }

    void watchElections(ElectionListener listener) {
        ElectionListener earlier = electionListener;
        electionListener = (replica, term) -> {
            earlier.onElected(replica, term);
            listener.onElected(replica, term);
        };
    }

    /** Sets the addresses for the following starts. */
    void configure(Misconfiguration mistake) {
        this.mistake = mistake;
    }

    /** Balances leaders within a simulated run, and rejoins with an empty disk after a decommission. */
    void enableMembershipChanges() {
        changesMembership = true;
    }

    /** Opens the Kafka listener in the following starts. A twin of this machine has none. */
    void enableKafkaListener() {
        hasKafkaListener = true;
    }

    /** Installs a version that supports these feature levels, for the following starts. */
    void install(FeatureRange levels) {
        featureLevels = levels;
    }

    /** Sets the limits for the following starts of this machine alone. */
    void setLimits(SimulatedLimits others) {
        limits = others;
    }

    /** Adds broker options for the following starts. */
    void addOptions(Map<String, String> options) {
        extraOptions.putAll(options);
    }

    /** Makes each following start draw its {@code journal.count}: up to this maximum, or one per event loop. */
    void varyJournals(int max) {
        maxJournals = max;
    }

    int eventLoops() {
        return Integer.parseInt(extraOptions.getOrDefault("raft.loops", "1"));
    }

    /** Replaces {@code offsets.retention.minutes} for the following starts of this machine alone. */
    void setOffsetRetention(Duration retention) {
        offsetRetention = retention;
    }

    /** Returns the broker's metadata; empty while there is no broker. */
    MetadataImage image() {
        Broker broker = process == null || node == null ? null : node.broker();
        return broker == null ? MetadataImage.EMPTY : broker.image();
    }

    static MetadataImage newestImage(List<SimulatedMachine> machines) {
        return machines.stream()
                .map(SimulatedMachine::image)
                .max(Comparator.comparingLong(MetadataImage::version))
                .orElseThrow();
    }

    /** Returns the keys of the cluster; at least one of these machines must have a broker. */
    static ObjectKeys objectKeys(List<SimulatedMachine> machines) {
        return machines.stream()
                .flatMap(machine -> Stream.ofNullable(machine.node()))
                .flatMap(running -> Stream.ofNullable(running.broker()))
                .map(broker -> new ObjectKeys(broker.clusterId()))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the broker's replicas, for inspection only; empty while there is no broker. */
    List<PartitionReplica> partitions() {
        Broker broker = process == null || node == null ? null : node.broker();
        return broker == null ? List.of() : broker.replicas().all();
    }

    /**
     * Calls the application layer in the broker's process, as a front end would. Does nothing if there is no broker.
     */
    void serve(long delayUs, Consumer<BrokerApi> call) {
        if (process != null) {
            process.in(delayUs, () -> {
                Broker broker = node == null ? null : node.broker();
                if (broker != null && shutdown == null) {
                    call.accept(broker.api());
                }
            });
        }
    }

    /** Returns the replicas of the process; empty while it is stopped or paused. */
    List<RaftGroup> runningReplicas() {
        MultiRaftHost host = process == null
                        || process.isFrozen()
                        || shutdown != null
                        || platform == null
                        || node == null
                        || node.broker() == null
                ? null
                : platform.loops();
        return host == null ? List.of() : host.groups();
    }

    /** Returns the Raft host of the running broker. */
    MultiRaftHost raftHost() {
        return Objects.requireNonNull(Objects.requireNonNull(platform).loops());
    }

    /** Returns the most disk operations between a start and the broker being ready. */
    long startupOperations() {
        return startupOperations;
    }

    boolean observesMetadata() {
        return runningReplicas().stream()
                .filter(group -> group.id().equals(RaftGroupId.METADATA))
                .map(RaftGroup::status)
                .anyMatch(status -> !status.isVoter());
    }

    int awakeReplicas() {
        MultiRaftHost host = platform == null ? null : platform.loops();
        return host == null ? 0 : host.awakeReplicas();
    }

    long listenerTicks() {
        MultiRaftHost host = platform == null ? null : platform.loops();
        return host == null ? 0 : host.listenerTicks();
    }

    int quiescentReplicas() {
        MultiRaftHost host = platform == null ? null : platform.loops();
        return host == null ? 0 : host.quiescentReplicas();
    }

    /** Returns the bytes that all processes of this machine have copied to segments, bypassing the journal. */
    long copiedBytes() {
        List<JournaledLogStore> stores = platform == null ? List.of() : platform.stores();
        return earlierCopiedBytes
                + stores.stream()
                        .mapToLong(store -> store.stats().copiedBytes())
                        .sum();
    }

    /** Returns the bytes that the running process has written to segments with direct I/O. */
    long directIoBytes() {
        List<JournaledLogStore> stores = platform == null ? List.of() : platform.stores();
        return stores.stream().mapToLong(store -> store.stats().directIoBytes()).sum();
    }

    /** Whether the broker runs, and has verified all its segments since it started. */
    boolean hasScrubbed() {
        return !runningReplicas().isEmpty()
                && Objects.requireNonNull(platform).stores().stream()
                        .allMatch(store -> store.stats().scrubPasses() > 0);
    }

    void requestCheckpoints() {
        if (platform != null) {
            platform.stores().forEach(JournaledLogStore::requestCheckpoints);
        }
    }

    /** Offers the reason of each failed start to the handler. If it returns true, the failure is expected. */
    void onFailedStart(Predicate<String> handler) {
        startFailureHandler = handler;
    }

    /** Returns how often the process has been stopped or paused, or had a running replica halted. */
    int disruptions() {
        return disruptions;
    }

    /** The store models the files in its directory, and is lost when they are wiped or quarantined. */
    private StateStore openState(Path directory) throws IOException {
        if (!disk.exists(directory)) {
            state = new MemoryStateStore();
            disk.createDirectories(directory);
        }
        disk.syncDirectory(DATA);
        return state;
    }

    int starts() {
        return starts;
    }

    boolean isRunning() {
        return process != null;
    }

    /** Returns the disk, which a kill, a power cut, a wipe or a restore replaces with another object. */
    CrashFs disk() {
        return disk;
    }

    /** Returns the node of the running process, or null if there is none. */
    @Nullable
    Node node() {
        return process == null ? null : node;
    }

    // ---- the process --------------------------------------------------------------------------------------------

    void start() {
        if (process != null) {
            return;
        }
        starts++;
        if (maxJournals > 0) {
            extraOptions.put("journal.count", Integer.toString(random.between(0, maxJournals)));
        }
        operationsAtStart = disk.operations();
        fatal = null;
        halts = new ReplicaHalts();
        isJournalDue = false;
        isJournalIdle = false;
        isIterationDue = false;
        hasIterated = false;
        isLoopStuck = false;
        SimulatedProcess[] made = new SimulatedProcess[1];
        made[0] = new SimulatedProcess(world.queue(), host(), event -> run(made[0], event));
        process = made[0];
        applyCpuLimits();
        node = null;
        SimulatedThreads workers = new SimulatedThreads(world, made[0]);
        threads = workers;
        made[0].in(0, () -> open(made[0], workers));
        scheduleBackgroundWork(workers.worker("balsa-segments"));
    }

    private void open(SimulatedProcess self, SimulatedThreads workers) {
        Randomness seeds = Randomness.stream(world.seed(), "broker-" + host() + "-" + starts);
        SimulatedPlatform runsOn = new SimulatedPlatform(
                world,
                network,
                self,
                workers,
                this::openState,
                seeds,
                objectStore,
                electionListener,
                this::onHalted,
                featureLevels,
                limits);
        platform = runsOn;
        InstantSource wallClock = () -> Instant.ofEpochMilli(EPOCH_MS + world.nowMs() + wallOffsetMs + clockErrorMs);
        BrokerDependencies dependencies = new BrokerDependencies(
                self.cpu()::nowNanos,
                wallClock,
                seeds::nextLong,
                new PausingFiles(disk, workers),
                () -> new UUID(seeds.nextLong(), seeds.nextLong()),
                runsOn);
        try {
            node = Node.start(settings(), dependencies, reason -> fatal = self.isDead() ? fatal : reason);
        } catch (IOException | ConfigException e) {
            fatal = FAILED_START + e;
        }
    }

    private BrokerSettings settings() throws ConfigException {
        BrokerSettings settings = BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                        .overrides(mistake.options(
                                id,
                                controllers,
                                broker -> Hosts.listener(firstHost + broker),
                                broker -> Hosts.peerListener(firstHost + broker)))
                        .overrides(Map.of(
                                "node.id",
                                Integer.toString(id),
                                "log.dir",
                                DATA.toString(),
                                "journal.file.bytes",
                                "2MiB",
                                "journal.files",
                                "4",
                                "raft.loops",
                                "1",
                                "leader.rebalance.delay.ms",
                                changesMembership ? "2000" : "20000",
                                "offsets.topic.num.partitions",
                                "2",
                                "transaction.state.log.num.partitions",
                                "2",
                                "group.min.session.timeout.ms",
                                "1000"))
                        // With odd seeds, every saved producer, transactional id and empty group leaves the heap.
                        .overrides(Map.of("state.cache.bytes", world.seed() % 2 == 0 ? "0" : "1"))
                        .overrides(hasKafkaListener ? Map.of("kafka.listener", Hosts.kafkaListener(host())) : Map.of())
                        .overrides(extraOptions)
                        .read())
                .withMaxAppendBytes(limits.maxAppendBytes());
        return offsetRetention == null ? settings : settings.withOffsetRetention(offsetRetention);
    }

    /** Runs one event of the process, then drains its event loop. */
    private void run(SimulatedProcess self, Runnable event) {
        try {
            event.run();
            // The process may have been frozen or killed during a pause of the event.
            if (!disk.isCut() && !self.isDead() && !self.isFrozen()) {
                drainEventLoop(self);
            }
        } catch (PowerCutException cut) {
            world.trace().count(id, "cut", 0);
        } catch (InvariantViolation violation) {
            throw violation;
        } catch (RuntimeException | Error e) {
            if (!disk.isCut()) {
                throw new InvariantViolation("no-exception", "broker " + id + ": " + e, e);
            }
        }
        if (process != null && node != null && node.broker() != null) {
            hasJournal = true;
            hasLostPower = false;
            wasFilledAfterPowerCut = false;
        }
        MetadataImage image = image();
        if (image.version() != watchedVersion) {
            watchedVersion = image.version();
            imageWatcher.accept(image);
        }
        if (disk.isCut()) {
            if (afterCrash != null && !isCutPending && random.chance(0.5)) {
                kill();
            } else {
                losePower();
            }
            return;
        }
        String reason = fatal;
        Halt halt = halts.unexplained();
        if (halt != null && reason == null && !mayHalt) {
            GroupDescriptor replica = halt.log().descriptor();
            throw Invariant.NO_HALT.violation("The replica of " + replica.topic() + "-" + replica.partition()
                    + " on broker " + id + " halted: " + halt.reason());
        }
        if (reason != null && process == self) {
            end(self);
            disk = disk.afterKill();
            if (changesMembership && reason.contains("was decommissioned")) {
                wipe();
                start();
            } else if (reason.contains("No space left on device")
                    && world.coverage().allows(Allowance.START_NEEDS_SPACE, !hasJournal || wasFilledAfterPowerCut)) {
                // It must start once there is space.
                world.queue().in(RESTART_DELAY_US, this::start);
            } else if (mistake == Misconfiguration.NONE
                    && !(reason.startsWith(FAILED_START) && startFailureHandler.test(reason))) {
                exitListener.onExit(this, reason);
            }
        } else if (isShutDown) {
            exitCleanly(self);
        }
    }

    private void exitCleanly(SimulatedProcess self) {
        MultiRaftHost loops = Objects.requireNonNull(platform).loops();
        Objects.requireNonNull(shutdown).check(loops == null ? List.of() : loops.groups(), disk);
        world.coverage().count(Invariant.SHUTDOWN);
        if (isCutPending) {
            losePower();
        } else {
            end(self);
            disk = disk.afterKill();
        }
    }

    private void drainEventLoop(SimulatedProcess self) {
        SimulatedPlatform runsOn = platform;
        MultiRaftHost loops = runsOn == null ? null : runsOn.loops();
        if (runsOn == null || loops == null) {
            return;
        }
        disruptions += halts.strike(loops) ? 1 : 0;
        if (!self.cpu().isLimited()) {
            // Each iteration handles a bounded number of events; the rest run at the same simulated time.
            for (int iterations = 0; !isLoopStuck && loops.iterate(world.nowNanos()); iterations++) {
                if (iterations == MAX_ITERATIONS) {
                    throw Invariant.LIVENESS.violation("the event loop of broker " + id + " never becomes idle");
                }
            }
        } else if (!hasIterated && !isJournalIdle) {
            scheduleIteration(self, loops);
        }
        hasIterated = false;
        halts.watch(loops);
        runsOn.deferrals().afterIteration(loops);
        // An idle journal pass changed nothing, so it cannot have caused new writes.
        if (!isJournalIdle) {
            scheduleJournalWrite();
        }
        isJournalIdle = false;
    }

    /** Lets the event loop compete with the other threads for the CPU, one iteration at a time. */
    private void scheduleIteration(SimulatedProcess self, MultiRaftHost loops) {
        if (isIterationDue) {
            return;
        }
        isIterationDue = true;
        self.in("balsa-raft", 0, () -> {
            isIterationDue = false;
            hasIterated = true;
            if (!isLoopStuck && loops.iterate(self.cpu().nowNanos())) {
                scheduleIteration(self, loops);
            }
        });
    }

    /** Schedules one fsync that makes all writes queued by then durable. */
    private void scheduleJournalWrite() {
        if (isJournalDue) {
            return;
        }
        isJournalDue = true;
        SimulatedThreads.Worker journal = Objects.requireNonNull(threads).worker("balsa-journal");
        journal.in(random.between(SYNC_MIN_US, SYNC_MAX_US) + 1_000L * syncDelayMs, () -> {
            isJournalDue = false;
            boolean hasWritten = false;
            boolean isLate = false;
            List<JournaledLogStore> stores = Objects.requireNonNull(platform).stores();
            for (JournaledLogStore store : stores) {
                // Journals have their own threads, so a later write can become durable first.
                if (stores.size() > 1 && syncDelayMs == 0 && random.chance(LATE_JOURNAL_CHANCE)) {
                    isLate = true;
                } else {
                    hasWritten |= store.stepJournal(1_000_000L * syncDelayMs);
                }
            }
            isJournalIdle = !hasWritten && !isLate;
            if (hasWritten && process != null) {
                process.cpu().charge(CpuCosts.JOURNAL_WRITE_NANOS);
            }
        });
    }

    private void scheduleBackgroundWork(SimulatedThreads.Worker background) {
        background.in(BACKGROUND_INTERVAL_US, () -> {
            // A pause can defer the start of the process until after this task.
            if (platform != null) {
                platform.stores().forEach(JournaledLogStore::stepBackground);
            }
            if (operationsAtStart >= 0 && node != null && node.isReady()) {
                startupOperations = Math.max(startupOperations, disk.operations() - operationsAtStart);
                operationsAtStart = -1;
            }
            scheduleBackgroundWork(background);
        });
    }

    private void terminate(SimulatedProcess self) {
        isCutPending = false;
        disruptions++;
        earlierCopiedBytes = copiedBytes();
        world.coverage().count(Coverage.Event.DIRECT_IO_BYTES, directIoBytes());
        self.die();
        process = null;
        platform = null;
        if (afterCrash != null) {
            afterCrash.run();
            afterCrash = null;
        }
        if (shutdown != null) {
            world.coverage()
                    .count(
                            isShutDown && !disk.isCut()
                                    ? Coverage.Event.SHUTDOWNS_COMPLETED
                                    : Coverage.Event.SHUTDOWNS_INTERRUPTED);
        }
        shutdown = null;
        isShutDown = false;
        afterExit.forEach(then -> world.queue().in(0, then));
        afterExit.clear();
    }

    private void end(SimulatedProcess self) {
        terminate(self);
        network.onProcessDeath(self);
    }

    // ---- faults ----

    /**
     * Simulates SIGTERM, and runs {@code then} once there is no process.
     *
     * @param crashProbability of a kill or a power cut before each step of the shutdown
     */
    void shutDown(double crashProbability, Runnable then) {
        SimulatedProcess self = process;
        if (self == null) {
            then.run();
            return;
        }
        afterExit.add(then);
        Objects.requireNonNull(threads).finishPauses(() -> {
            if (shutdown == null) {
                disruptions++;
                shutdown = new SimulatedShutdown(self, random, () -> crashBy(crashProbability));
                var _ = Objects.requireNonNull(node).close(shutdown).thenRun(() -> isShutDown = true);
            }
        });
    }

    private void crashBy(double probability) {
        if (!isCutPending && random.chance(probability)) {
            if (random.chance(0.3)) {
                kill();
            } else {
                cutPower();
            }
        }
    }

    /** Simulates SIGKILL: the page cache survives, but data buffered in the process is lost. */
    void kill() {
        SimulatedProcess self = process;
        if (self != null) {
            end(self);
            disk = disk.afterKill();
            crashStateStore();
        }
    }

    /** Cuts the power, either now or during one of the next disk operations. */
    void cutPower() {
        SimulatedProcess self = process;
        if (self == null) {
            network.onPowerLost(host());
            disk = disk.afterPowerCut(random);
            hasLostPower = true;
            return;
        }
        isCutPending = true;
        disk.cutAtOperation(disk.operations() + random.between(1, MAX_CHANGES_TO_CUT));
        world.queue().in(CUT_AFTER_US, () -> {
            if (process == self) {
                disk.powerOff();
                losePower();
            }
        });
    }

    private void losePower() {
        SimulatedProcess self = process;
        if (self == null) {
            return;
        }
        network.onPowerLost(host());
        terminate(self);
        disk = disk.afterPowerCut(random);
        hasLostPower = true;
        crashStateStore();
    }

    private void crashStateStore() {
        state = state.crashed(random.chance(0.5) ? Integer.MAX_VALUE : random.between(0, LOST_BATCHES));
    }

    /** Restores power, first applying any pending power cut. */
    void powerOn() {
        if (isCutPending) {
            disk.powerOff();
            losePower();
        }
        network.onPowerRestored(host());
    }

    /**
     * Kills the starting process, or cuts its power, at this disk operation from now. Runs {@code then} when the
     * process has ended.
     */
    void crashAt(int operation, Runnable then) {
        SimulatedProcess self = process;
        afterCrash = then;
        disk.cutAtOperation(disk.operations() + operation);
        world.queue().in(CRASH_TIMEOUT_US, () -> {
            if (process == self) {
                kill();
            }
        });
    }

    /** Fails the run if the node quarantined a data directory that was never rolled back. */
    void checkQuarantine() {
        world.coverage().count(Invariant.NO_FALSE_ROLLBACK, mayBeRolledBack ? 0 : 1);
        if (!mayBeRolledBack
                && disk.exists(QUARANTINE)
                && !disk.list(QUARANTINE).isEmpty()) {
            throw Invariant.NO_FALSE_ROLLBACK.violation("broker " + id + " quarantined an intact data directory");
        }
    }

    private void onHalted(Halt halt) {
        if (hasLostData && halt.reason().contains(RebuildTrigger.LOST_STATE)) {
            world.coverage().count(Coverage.Event.HALTS_FOR_LOST_STATE);
        } else if (hasLostData && halt.reason().contains(RebuildTrigger.DELETED_ENTRIES)) {
            world.coverage().count(Coverage.Event.HALTS_FOR_DELETED_ENTRIES);
        } else {
            halts.onHalted(halt);
        }
    }

    /** From now on, a replica may halt in order to be rebuilt, because it lacks its state or entries. */
    void expectRebuilds() {
        hasLostData = true;
    }

    /** Returns the halts of the latest process. */
    ReplicaHalts halts() {
        return halts;
    }

    /** Lets replicas halt for reasons other than an injected halt, without failing the run. */
    void expectHalts() {
        mayHalt = true;
    }

    /** Allows a quarantine until the next {@link #wipe}. */
    void expectQuarantine() {
        checkQuarantine();
        mayBeRolledBack = true;
    }

    void wipe() {
        checkQuarantine();
        mayBeRolledBack = false;
        hasJournal = false;
        startFailureHandler = _ -> false;
        disk = new CrashFs(random.nextLong());
        deleteState();
    }

    void deleteState() {
        state = new MemoryStateStore();
    }

    /** Takes a crash-consistent copy of the disk, like a volume snapshot. */
    void backUp() {
        backup = new Backup(disk.afterPowerCut(random), state.crashed(Integer.MAX_VALUE));
    }

    void restore() {
        Backup copy = Objects.requireNonNull(backup);
        disk = copy.disk();
        state = copy.state();
        backup = null;
        mayBeRolledBack = true;
    }

    /** Moves the quarantined data out of the data directory, as the health report tells the operator to. */
    void clearQuarantine() {

        if (afterCrash != null || !disk.exists(QUARANTINE)) {
            return;
        }
        try {
            for (String name : disk.list(QUARANTINE)) {
                disk.rename(QUARANTINE.resolve(name), DATA.resolveSibling(name));
            }
            disk.syncDirectory(QUARANTINE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void freeze() {
        SimulatedProcess self = process;
        if (self != null) {
            disruptions++;
            self.freeze();
        }
    }

    void thaw() {
        SimulatedProcess self = process;
        if (self != null) {
            self.thaw();
        }
    }

    /** Makes work take time, as on this share of one core. The lowest of several limits applies. */
    void addCpuLimit(int percent) {
        cpuLimits.add(percent);
        applyCpuLimits();
    }

    void removeCpuLimit(int percent) {
        cpuLimits.remove(Integer.valueOf(percent));
        applyCpuLimits();
    }

    private void applyCpuLimits() {
        if (process != null) {
            process.cpu().setSpeed(Collections.min(cpuLimits));
        }
    }

    /** Returns the time that the work of the running process has taken. */
    Duration cpuTime() {
        return Duration.ofNanos(process == null ? 0 : process.cpu().busyNanos());
    }

    /** Stops or continues the event loop of the running process. Its other threads keep running. */
    void setLoopStuck(boolean isStuck) {
        isLoopStuck = isStuck;
    }

    void jumpWallClock(long ms) {
        wallOffsetMs += ms;
    }

    /** Returns by how much the wall clock is ahead of the true time. */
    long clockErrorMs() {
        return wallOffsetMs + clockErrorMs;
    }

    /** Sets the lasting error of the wall clock, to which jumps add. */
    void setClockError(long ms) {
        clockErrorMs = ms;
    }

    boolean hasWrongClock() {
        return clockErrorMs != 0;
    }

    /** Sets the extra latency of each fsync. */
    void slowSyncs(int ms) {
        syncDelayMs = ms;
    }

    /** Fills the disk to a random level at which the broker rejects records. The next restart finds space again. */
    void fillDisk() {
        wasFilledAfterPowerCut |= hasLostPower;
        disk.leaveFree(random.between(0, SimulatedPlatform.RESERVE_BYTES / 2 - 1));
    }

    void freeDisk() {
        disk.limitBytes(Long.MAX_VALUE);
    }

    /** Makes fsync a no-op. This is a negative control: durability guarantees no longer hold. */
    void lieAboutSyncs() {
        disk.ignoreForce();
        mayHalt = true;
        mayBeRolledBack = true;
    }
}

package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.ClockExchange;
import dev.balsa.broker.bootstrap.LineageStore;
import dev.balsa.broker.bootstrap.Prober;
import dev.balsa.broker.bootstrap.RollbackDetector;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.broker.replication.time.SavedTime;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation's time in a {@link Node}: its open storage, its rollback detector and, once the check has passed, its
 * {@link Broker}. Runs on the node's thread unless a method says otherwise.
 */
final class Membership implements RollbackDetector.Host, AutoCloseable {
    private final BrokerSettings settings;
    private final ResourceStack opened = new ResourceStack();
    private final FaultInjection faults;
    private final BrokerStorage storage;
    private final LineageStore lineages;
    private final RollbackDetector detector;
    private final ClusterAddresses addresses;
    private final SavedTime savedTime;
    private final MajorityClock clock;
    private final ClockExchange discovery;
    private volatile @Nullable Broker broker;

    /**
     * Locks and recovers formatted directories.
     *
     * @param fresh this process formatted them, so there is no need to wait for an unreachable witness
     */
    Membership(BrokerSettings settings, BrokerDependencies dependencies, Prober prober, boolean fresh)
            throws IOException, ConfigException {
        this.settings = settings;
        faults = FaultInjection.of(settings, dependencies, opened);
        try {
            storage = BrokerStorage.open(settings, faults.dependencies(), opened);
            LogDirectories logs = storage.logs();
            NodeState self = settings.nodeState(storage.self(), storage.controllers())
                    .setClusterId(storage.identity().clusterId())
                    .addAllInitialControllers(storage.identity().initialControllers())
                    .build();
            // Not the current position: checkpoints written since recovery would hide a short rollback.
            DirectoryStart start = DirectoryStart.newBuilder()
                    .setId(dependencies.seeds().getAsLong())
                    .setTimeMs(dependencies.wallClock().millis())
                    .addAllPositions(logs.perJournal(JournalStatus::recoveredJournalPosition))
                    .build();
            lineages = LineageStore.open(
                    dependencies.files(),
                    logs.directories().getFirst().directory(),
                    self,
                    start,
                    () -> logs.perJournal(JournalStatus::journalPosition));
            opened.onClose("directory lineages", lineages::flush);
            addresses =
                    new ClusterAddresses(storage.controllers(), this::image, settings.controllerAddresses(), prober);
            detector = new RollbackDetector(
                    self,
                    lineages,
                    prober,
                    this,
                    fresh ? 0 : settings.config().get(BrokerKeys.ROLLBACK_CHECK_TIMEOUT_MS));
            savedTime = new SavedTime(storage.state());
            clock = new MajorityClock(
                    self.getNodeId(),
                    faults.dependencies().wallClock(),
                    dependencies.clock(),
                    knownTimeMs(prober),
                    settings.config().get(BrokerKeys.CLOCK_JUMP_GRACE_MS));
            discovery = new ClockExchange(
                    detector,
                    clock,
                    () -> nodeIds(prober),
                    dependencies.platform().branches());
        } catch (IOException | ConfigException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    /**
     * Returns a time that the cluster has reached before this start. A node that has lost its saved time waits for the
     * clocks of its peers. Without peers, only its earlier starts can show that its clock has jumped.
     */
    private OptionalLong knownTimeMs(Prober prober) throws IOException {
        OptionalLong saved = savedTime.load();
        return saved.isPresent() || nodeIds(prober).size() > 1 ? saved : lineages.earliestStartMs();
    }

    void startBroker(Node node, FatalErrors fatal) throws IOException {
        discovery.update();
        opened.onClose("saved time", () -> savedTime.save(clock.now()));
        // Registered first, so that injected faults heal before the broker closes.
        opened.awaitOnClose("broker", shutdown -> {
            Broker started = broker;
            return started == null ? CompletableFuture.completedFuture(null) : started.close(shutdown);
        });
        broker = new Broker(settings, node, this, fatal);
        detector.started();
    }

    /** Null until the rollback check has passed. Any thread. */
    @Nullable
    Broker broker() {
        return broker;
    }

    FaultInjection faults() {
        return faults;
    }

    BrokerStorage storage() {
        return storage;
    }

    /** Durably fences the directories, disconnects them and returns all that are fenced. Runs on the node's thread. */
    List<ReplicaId> fence(Collection<ReplicaId> replicas) throws IOException {
        replicas.forEach(replica -> lineages.fence(Map.of(replica.incarnation().toString(), replica.brokerId())));
        lineages.flush();
        detector.maintain();
        return lineages.fenced().entrySet().stream()
                .map(fenced -> new ReplicaId(fenced.getValue(), UUID.fromString(fenced.getKey())))
                .sorted()
                .toList();
    }

    MajorityClock clock() {
        return clock;
    }

    /** The conversation with the peers: rollback detection and clock readings. */
    ClockExchange discovery() {
        return discovery;
    }

    /** Blocks. Any thread. */
    void saveTime() {
        savedTime.refresh(clock.now());
    }

    /** A node that a forced recovery has excluded counts again when its replacement responds or has joined. */
    private Set<Integer> nodeIds(Prober prober) {
        Set<Integer> ids = new TreeSet<>(addresses.current().keySet());
        ids.removeIf(this::isExcluded);
        prober.reached().keySet().stream()
                .filter(image().brokers()::containsKey)
                .forEach(ids::add);
        ids.add(storage.self().brokerId());
        return ids;
    }

    private boolean isExcluded(int nodeId) {
        Map<String, Integer> fenced = lineages.fenced();
        if (!fenced.containsValue(nodeId)) {
            return false;
        }
        Stream<UUID> registered =
                Optional.ofNullable(image().brokers().get(nodeId)).map(BrokerRegistration::incarnation).stream();
        Stream<UUID> voting = recoveredVoters(LogDirectory::recoveredVoters)
                .flatMap(List::stream)
                .filter(voter -> voter.brokerId() == nodeId)
                .map(ReplicaId::incarnation);
        return Stream.concat(registered, voting).map(UUID::toString).allMatch(fenced::containsKey);
    }

    /** Until the broker is ready, the stored image may be older than the logs. Empty afterwards. */
    private Stream<List<ReplicaId>> recoveredVoters(Function<LogDirectory, Set<List<ReplicaId>>> select) {
        Broker running = broker;
        return running != null && running.isReady()
                ? Stream.empty()
                : storage.logs().directories().stream().map(select).flatMap(Set::stream);
    }

    RollbackDetector detector() {
        return detector;
    }

    @Override
    public MetadataImage image() {
        Broker running = broker;
        return running == null ? storage.loaded() : running.image();
    }

    @Override
    public Map<Integer, Endpoint> addresses() {
        return addresses.current();
    }

    @Override
    public Map<Integer, Endpoint> listedAddresses() {
        return addresses.listed();
    }

    @Override
    public Collection<List<ReplicaId>> voterSets() {
        Set<List<ReplicaId>> sets = new LinkedHashSet<>();
        recoveredVoters(LogDirectory::recoveredVoters).forEach(sets::add);
        Broker running = broker;
        if (running != null) {
            MetadataImage image = running.image();
            sets.add(running.controllerVoters());
            image.partitions().values().stream()
                    .map(PartitionAssignment::partition)
                    .filter(partition -> image.placedReplicas(partition).contains(storage.self()))
                    .forEach(partition -> {
                        sets.add(partition.replicas());
                        sets.add(image.targetReplicas(partition));
                    });
        }
        return sets;
    }

    @Override
    public Collection<List<ReplicaId>> controllerVoterSets() {
        return Stream.concat(
                        recoveredVoters(LogDirectory::recoveredControllerVoters),
                        Stream.ofNullable(broker).map(Broker::controllerVoters))
                .toList();
    }

    @Override
    public void admissionChanged(int nodeId, boolean admitted) {
        Objects.requireNonNull(broker).peers().onAdmissionChanged(nodeId, admitted);
    }

    CompletableFuture<?> close(ShutdownWaits shutdown) {
        return opened.close(shutdown);
    }

    @Override
    public void close() {
        opened.close();
    }
}

package dev.balsa.chaos.simulated;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.server.BrokerNetwork;
import dev.balsa.broker.server.BrokerPlatform;
import dev.balsa.chaos.coverage.Reached;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.Halt;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The platform of a simulated broker. The machine steps its event loop and journal. */
final class SimulatedPlatform implements BrokerPlatform {
    private static final String DERIVED_STATE = "balsa-state-";
    private static final String SEGMENT_READS = "balsa-cold-read-";
    private static final String OBJECT_STORE = "balsa-object-";
    private static final long HANDOVER_US = 15;
    private static final long READ_MAX_US = 600;

    private static final int JOURNAL_FILES = 3;
    static final int RESERVE_BYTES = 256 << 10;

    /** Small, so that a run rolls segments. */
    private static final SegmentSettings SEGMENTS = new SegmentSettings(256 << 10, 4 << 10);

    /** Opens the state store of a directory. */
    interface StateStores {
        StateStore open(Path directory) throws IOException;
    }

    private final FeatureRange featureLevels;
    private final SimulatedLimits limits;
    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final SimulatedProcess process;
    private final DeferralTimer deferrals;
    private final SimulatedThreads threads;
    private final StateStores state;
    private final Randomness random;
    private final @Nullable FaultyStore store;
    private final SimulatedMachine.ElectionListener elections;
    private final Consumer<Halt> halts;
    private @Nullable MultiRaftHost loops;
    private @Nullable LogDirectories logs;

    SimulatedPlatform(
            SimulatedWorld world,
            SimulatedNetwork network,
            SimulatedProcess process,
            SimulatedThreads threads,
            StateStores state,
            Randomness random,
            @Nullable FaultyStore store,
            SimulatedMachine.ElectionListener elections,
            Consumer<Halt> halts,
            FeatureRange featureLevels,
            SimulatedLimits limits) {
        this.limits = limits;
        this.featureLevels = featureLevels;
        this.halts = halts;
        this.store = store;
        this.elections = elections;
        this.world = world;
        this.network = network;
        this.process = process;
        this.deferrals = new DeferralTimer(process, world.coverage());
        this.threads = threads;
        this.state = state;
        this.random = random;
    }

    @Override
    public FeatureRange featureLevels() {
        return featureLevels;
    }

    @Nullable
    MultiRaftHost loops() {
        return loops;
    }

    DeferralTimer deferrals() {
        return deferrals;
    }

    /** Returns the log stores; empty until they are opened. */
    List<JournaledLogStore> stores() {
        LogDirectories open = logs;
        return open == null
                ? List.of()
                : open.journals().stream().map(JournaledLogStore.class::cast).toList();
    }

    @Override
    public ScheduledExecutorService timer(String name) {
        return new SimulatedExecutor(threads.worker(name), () -> HANDOVER_US);
    }

    @Override
    public ExecutorService workers(String name, int size, int queued) {
        if (name.equals(DERIVED_STATE)) {
            return new InlineExecutor();
        }
        FaultyStore objects = store;
        if (objects != null && name.startsWith(OBJECT_STORE)) {
            return new StoreWorkers(threads.worker(name), objects, name, size, queued);
        }
        LongSupplier delayUs =
                name.startsWith(SEGMENT_READS) ? () -> random.between(HANDOVER_US, READ_MAX_US) : () -> HANDOVER_US;
        return new SimulatedExecutor(threads.worker(name), delayUs);
    }

    @Override
    public Optional<ObjectStore> objectStore() {
        return Optional.ofNullable(store);
    }

    @Override
    public ObjectStore sourceStore(String url) throws IOException {
        return Objects.requireNonNull(store).source(url);
    }

    @Override
    public RareBranches branches() {
        return branch -> world.coverage().count(new Reached(branch));
    }

    @Override
    public void runDetached(String name, Runnable task) {
        task.run();
    }

    @Override
    public LogDirectories logs(FileIo files, List<Path> directories, LogStoreSettings settings) throws IOException {
        LogStoreSettings small = new LogStoreSettings(
                        limits.journalFileBytes(),
                        JOURNAL_FILES,
                        SEGMENTS,
                        settings.queueBytes(),
                        settings.memoryBytes(),
                        RESERVE_BYTES)
                .withCopyMinLagBytes(settings.copyMinLagBytes())
                .withJournalCount(settings.journalCount());
        LogDirectories opened = LogDirectories.stepped(files, directories, small, process.cpu()::nowNanos);
        logs = opened;
        return opened;
    }

    @Override
    public StateStore state(FileIo files, Path directory, HeapBudget heap) throws IOException {
        return state.open(directory);
    }

    @Override
    public MultiRaftHost host(HostSettings settings, HostDependencies dependencies, RaftChannels channels) {
        var charged = new CpuCosts.Sending(dependencies.transport(), process.cpu());
        HostDependencies filtered = new HostDependencies(
                dependencies.store(),
                new ElectionObserver(new MetadataFilter(charged, network, process.host()), this::onElected),
                dependencies.clock(),
                dependencies.random(),
                dependencies.blockingIo(),
                dependencies.failures(),
                dependencies.throttle());
        MultiRaftHost made = MultiRaftHost.stepped(limits.applyTo(settings), filtered);
        made.addHaltListener(halts);
        loops = made;
        return made;
    }

    @Override
    public PeerListener peerListener(MultiRaftHost host) {
        return new CpuCosts.Receiving(host, process.cpu());
    }

    private void onElected(RaftGroupId id, int term) {
        RaftGroup group = Objects.requireNonNull(loops).group(id);
        if (group != null) {
            elections.onElected(group.log().descriptor(), term);
        }
    }

    @Override
    public BrokerNetwork network(BrokerSecurity security) {
        return new SimulatedBrokerNetwork(network, process);
    }

    /** Fixed, so that a seed runs the same way on every machine. */
    @Override
    public int cores() {
        return 2;
    }

    /** The default heap, so that a run does not depend on the heap of the simulator. */
    @Override
    public long heapBytes() {
        return 1L << 30;
    }

    @Override
    public long directMemoryBytes() {
        return 256L << 20;
    }
}

package dev.balsa.chaos.virtual;

import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.server.BrokerNetwork;
import dev.balsa.broker.server.BrokerPlatform;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.JournaledLogStore;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.segment.SegmentSettings;
import dev.balsa.raft.runtime.HostPorts;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.simulation.engine.Randomness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The platform of a simulated broker. The machine steps its event loop and journal. */
final class VirtualPlatform implements BrokerPlatform {
    private static final String DERIVED_STATE = "balsa-state-";
    private static final String SEGMENT_READS = "balsa-cold-read-";
    private static final long HANDOVER_US = 15;
    private static final long READ_MAX_US = 600;

    /** Small, so that a run recycles journal files and rolls segments. */
    private static final int JOURNAL_FILE_BYTES = 2 << 20;

    private static final int JOURNAL_FILES = 3;
    private static final SegmentSettings SEGMENTS = new SegmentSettings(256 << 10, 4 << 10);

    /** Opens the state store of a directory. */
    interface StateStores {
        StateStore open(Path directory) throws IOException;
    }

    private final VirtualWorld world;
    private final VirtualNetwork network;
    private final VirtualProcess process;
    private final StateStores state;
    private final Randomness random;
    private @Nullable MultiRaftHost loops;
    private @Nullable LogDirectories logs;

    VirtualPlatform(
            VirtualWorld world, VirtualNetwork network, VirtualProcess process, StateStores state, Randomness random) {
        this.world = world;
        this.network = network;
        this.process = process;
        this.state = state;
        this.random = random;
    }

    @Nullable
    MultiRaftHost loops() {
        return loops;
    }

    /** Returns the log stores; empty until they are opened. */
    List<JournaledLogStore> stores() {
        LogDirectories open = logs;
        return open == null ? List.of() : open.stores();
    }

    @Override
    public ScheduledExecutorService timer(String name) {
        return new VirtualExecutor(process, () -> HANDOVER_US);
    }

    @Override
    public ExecutorService workers(String name, int threads, int queued) {
        if (name.equals(DERIVED_STATE)) {
            return new InlineExecutor();
        }
        LongSupplier delayUs =
                name.equals(SEGMENT_READS) ? () -> random.between(HANDOVER_US, READ_MAX_US) : () -> HANDOVER_US;
        return new VirtualExecutor(process, delayUs);
    }

    @Override
    public void runDetached(String name, Runnable task) {
        task.run();
    }

    @Override
    public LogDirectories logs(FileIo files, List<Path> directories, LogStoreSettings settings) throws IOException {
        LogStoreSettings small = new LogStoreSettings(
                JOURNAL_FILE_BYTES, JOURNAL_FILES, SEGMENTS, settings.queueBytes(), settings.memoryBytes(), 0);
        LogDirectories opened = LogDirectories.stepped(files, directories, small, world::nowNanos);
        logs = opened;
        return opened;
    }

    @Override
    public StateStore state(FileIo files, Path directory) throws IOException {
        return state.open(directory);
    }

    @Override
    public MultiRaftHost host(HostSettings settings, HostPorts ports, BrokerNetwork brokerNetwork) {
        HostPorts filtered = new HostPorts(
                ports.store(),
                new MetadataFilter(ports.transport(), network, process.host()),
                ports.clock(),
                ports.random(),
                ports.blockingIo(),
                ports.failures(),
                ports.throttle());
        MultiRaftHost made = MultiRaftHost.stepped(settings.withLoops(1), filtered);
        loops = made;
        return made;
    }

    @Override
    public BrokerNetwork network(BrokerSecurity security) {
        return new VirtualBrokerNetwork(network, process);
    }

    /** The default heap, so that a run does not depend on the heap of the simulator. */
    @Override
    public long heapBytes() {
        return 1L << 30;
    }
}

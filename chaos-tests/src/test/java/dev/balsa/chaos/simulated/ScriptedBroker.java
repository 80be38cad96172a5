package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.server.Node;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.InvariantViolation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One machine of a {@link ScriptedCluster}: its process, disk and clock. An unexpected exit fails the test. */
public final class ScriptedBroker {
    private final ScriptedCluster cluster;
    private final SimulatedMachine machine;
    private final BlockingClient client;
    private Runnable liftCpuLimit = () -> {};
    private boolean mayExit;
    private @Nullable String exitReason;

    ScriptedBroker(ScriptedCluster cluster, SimulatedMachine machine, BlockingChannel channel) {
        this.cluster = cluster;
        this.machine = machine;
        this.client = new BlockingClient(cluster, channel);
    }

    SimulatedMachine machine() {
        return machine;
    }

    public BlockingClient client() {
        return client;
    }

    public int id() {
        return machine.id();
    }

    public String peerAddress() {
        return Hosts.peerListener(machine.host());
    }

    // ---- the process ----

    /** Sets an option for the later starts of this broker. */
    public void option(String name, String value) {
        machine.addOptions(Map.of(name, value));
    }

    /** Installs a version that supports these feature levels, for the later starts of this broker. */
    public void install(FeatureRange levels) {
        machine.install(levels);
    }

    /** Sends the broker's calls to this store at once, and sets {@code object.store.url} for its later starts. */
    public void useStore(ScriptedStore store) {
        machine.store().use(store.bucket());
        option("object.store.url", store.url());
    }

    /** Starts the process without waiting for it. */
    public void launch() {
        exitReason = null;
        machine.powerOn();
        machine.start();
    }

    public boolean isRunning() {
        return machine.isRunning();
    }

    boolean acceptsRequests() {
        Node node = machine.node();
        return node != null && node.broker() != null;
    }

    /** Returns the node of the running process, for inspection only. */
    public Node node() {
        return Objects.requireNonNull(machine.node(), "the broker is not running");
    }

    /** Returns the broker's own metadata; empty while it is not running. */
    public MetadataImage image() {
        return machine.image();
    }

    /** Returns the number of replicas that are not quiescent. */
    public int awakeReplicas() {
        return machine.awakeReplicas();
    }

    /** Returns how often the running broker has ticked the listeners of its replicas. */
    public long listenerTicks() {
        return machine.listenerTicks();
    }

    /** Returns the number of corrupt ranges that the running broker has repaired. */
    public long repairedRanges() {
        return Objects.requireNonNull(node().broker()).disk().stats().repairedRanges();
    }

    /** Pauses the process as SIGSTOP does. */
    public void freeze() {
        machine.freeze();
    }

    public void thaw() {
        machine.thaw();
    }

    /** Makes the broker's work take time, as on this share of one core, at once and for later starts. */
    public void limitCpu(int percent) {
        removeCpuLimit();
        machine.addCpuLimit(percent);
        liftCpuLimit = () -> machine.removeCpuLimit(percent);
    }

    public void removeCpuLimit() {
        liftCpuLimit.run();
    }

    /** Returns the time for which the running process has kept its limited CPU busy. */
    public Duration cpuTime() {
        return machine.cpuTime();
    }

    /** Stops or continues the event loop, while the network and the other threads keep running. */
    public void setLoopStuck(boolean isStuck) {
        machine.setLoopStuck(isStuck);
    }

    /** Cuts the power during one of the next disk operations, and waits for that. Unsynced data may be lost. */
    public void cutPower() {
        machine.cutPower();
        cluster.await("broker " + id() + " has lost power", () -> !isRunning());
    }

    /** Runs the step, during or after which the broker must exit by itself. Returns the reason that it gives. */
    public String exitsAfter(Runnable step) {
        mayExit = true;
        step.run();
        cluster.await("broker " + id() + " exits", () -> exitReason != null);
        mayExit = false;
        return Objects.requireNonNull(exitReason);
    }

    void onExit(String reason) {
        if (!mayExit) {
            throw new InvariantViolation("unexpected-exit", "Broker " + id() + " exited: " + reason);
        }
        exitReason = reason;
    }

    /** Sets how far the wall clock is ahead, at once and for later starts. Negative if it is behind. */
    public void setClockError(Duration error) {
        machine.setClockError(error.toMillis());
    }

    /** Makes the replica of a partition such as {@code orders-0} halt this many times, or until it is rebuilt. */
    public void halt(String partition, int times) {
        machine.halts().inject(replica(partition), times, () -> {});
    }

    /** Halts the replica until the broker discards it, and ends the process at this disk operation from then. */
    public void crashInRebuild(String partition, int operation) {
        machine.halts().inject(replica(partition), Integer.MAX_VALUE, () -> machine.crashAt(operation, () -> {}));
        cluster.await("broker " + id() + " has crashed", () -> !isRunning());
    }

    /** Lets replicas halt by themselves, which otherwise fails the test. */
    public void expectHalts() {
        machine.expectHalts();
    }

    /** Makes a replica without a leader the only voter of its group, as a bug might, and the other voters learners. */
    public void seizeLeadership(String partition) {
        RaftGroup replica = replica(partition);
        RaftStatus status = replica.status();
        List<ReplicaId> others = status.configuration().voters().stream()
                .filter(voter -> !voter.equals(status.self()))
                .toList();
        EntryId last = new EntryId(status.lastIndex(), status.lastTerm());
        machine.raftHost()
                .forceQuorum(
                        replica.id(), new Input.ForceQuorum(last, status.term() + 100, List.of(), others, List.of()));
    }

    /** Whether the broker is serving, and runs a replica of this partition. */
    public boolean runsReplica(String partition) {
        return machine.runningReplicas().stream()
                .map(replica -> replica.log().descriptor())
                .anyMatch(descriptor -> partition.equals(descriptor.topic() + "-" + descriptor.partition()));
    }

    /** Returns the replica of a partition such as {@code orders-0}, for inspection only. Fails if it is not running. */
    public RaftGroup replica(String partition) {
        return findReplica(partition)
                .orElseThrow(() -> new AssertionError("Broker " + id() + " runs no replica of " + partition));
    }

    public Optional<RaftGroup> findReplica(String partition) {
        return machine.runningReplicas().stream()
                .filter(replica -> partition.equals(replica.log().descriptor().topic() + "-"
                        + replica.log().descriptor().partition()))
                .findFirst();
    }

    // ---- the disk ----

    /** Returns the disk, to inspect it or to inject faults. Call this again after the process has ended. */
    public CrashFs disk() {
        return machine.disk();
    }

    /** Returns the path on {@link #disk} of a file in the data directory, such as {@code topics/orders-0}. */
    public Path path(String relative) {
        return SimulatedMachine.DATA.resolve(relative);
    }

    public boolean hasFile(String relative) {
        return disk().exists(path(relative));
    }

    /** Returns the names of the segment files of a partition such as {@code orders-0}; empty if it is not here. */
    public List<String> segments(String partition) {
        return hasFile("topics/" + partition) ? machine.segments(partition) : List.of();
    }

    /** Sets the extra latency of the journal's fsyncs that start from now on. */
    public void delaySyncs(Duration delay) {
        machine.slowSyncs(Math.toIntExact(delay.toMillis()));
    }

    /** Leaves so little free space that the broker rejects records, until {@link #freeDisk} or its next restart. */
    public void fillDisk() {
        machine.fillDisk();
    }

    public void freeDisk() {
        machine.freeDisk();
    }

    /** Gives a stopped broker an empty disk. */
    public void wipe() {
        requireStopped();
        machine.wipe();
    }

    /** Deletes the state database of a stopped broker, and keeps its logs. */
    public void deleteState() {
        requireStopped();
        machine.deleteState();
    }

    /** Takes a crash-consistent copy of the disk, like a volume snapshot. */
    public void snapshotDisk() {
        machine.backUp();
    }

    /** Rolls the disk of a stopped broker back to the last {@link #snapshotDisk}. */
    public void restoreDisk() {
        requireStopped();
        machine.restore();
    }

    private void requireStopped() {
        if (isRunning()) {
            throw new IllegalStateException("Broker " + id() + " is running; kill it first");
        }
    }

    /** Replaces a file of this stopped broker's data directory with that of another broker. */
    public void copyFrom(ScriptedBroker other, String relative) throws IOException {
        Path file = path(relative);
        if (disk().exists(file)) {
            disk().delete(file);
        }
        try (var copy = disk().create(file)) {
            copy.write(ByteBuffer.wrap(other.disk().content(file)), 0);
        }
    }
}

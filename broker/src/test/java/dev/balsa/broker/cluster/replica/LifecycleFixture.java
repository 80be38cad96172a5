package dev.balsa.broker.cluster.replica;

import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.ImageStore;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.broker.security.ClientIdentity;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.ReleaseReplicaRequest;
import dev.balsa.proto.internal.v1.ReleaseReplicaResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.EntryId;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A replica lifecycle with an in-memory disk and a manual clock. The replicas of the topic "t" only record what they
 * are told, and the test responds for the other brokers.
 */
final class LifecycleFixture implements ReplicaFactory, ReplicaInitializer, ImageStore, PeerCalls {
    static final ReplicaId SELF = new ReplicaId(1, new UUID(1, 1));
    static final ReplicaId SECOND = new ReplicaId(2, new UUID(2, 2));
    static final ReplicaId THIRD = new ReplicaId(3, new UUID(3, 3));
    static final RaftGroupId GROUP = new RaftGroupId(1);
    static final UUID TOPIC = new UUID(5, 5);
    static final EntryId COMMITTED = new EntryId(5, 2);
    static final String DISK_FULL = "No space left on device";
    private static final Path DATA = Path.of("/data");

    record Call(int brokerId, ReleaseReplicaRequest request, CompletableFuture<ReleaseReplicaResponse> response) {}

    final ManualClock clock = new ManualClock();
    final List<String> fatal = new ArrayList<>();
    final Queue<Runnable> work = new ArrayDeque<>();
    final List<String> producerCalls = new ArrayList<>();
    final List<Call> calls = new ArrayList<>();
    final SortedMap<RaftGroupId, ReplicaTask> tasks = new TreeMap<>();
    final Map<RaftGroupId, RaftSettings> settings = new TreeMap<>();

    /** The message of the exception that each of these steps throws, such as "start". */
    final Map<String, String> failures = new TreeMap<>();

    CrashFs disk = new CrashFs(1);
    LogDirectories logs;
    ReplicaLifecycle lifecycle;
    boolean isCaughtUp = true;
    boolean hasDiskFailed;
    boolean isMember = true;
    boolean isSaving;
    boolean isWorkerClosed;
    int polls;

    /** Null while replicas stop at once. */
    @Nullable
    List<Runnable> stops;

    /** Null unless the initializer takes the replicas. */
    @Nullable
    List<Starter> starters;

    private final List<String> steps = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;

    LifecycleFixture() {
        try {
            DataDirectory.format(disk, DATA, new DataDirectory.Identity("c", 1, SELF.incarnation(), List.of()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        restart();
        for (ReplicaId broker : List.of(SELF, SECOND, THIRD)) {
            int id = broker.brokerId();
            commit(MetadataRecords.brokerRegistered(
                    new BrokerRegistration(id, broker.incarnation(), "h:" + id, "p:" + id, "", false)));
        }
    }

    void restart() {
        restart(UnaryOperator.identity());
    }

    void restart(UnaryOperator<FileIo> faults) {
        disk = disk.afterKill();
        work.clear();
        var small =
                new LogStoreSettings(128 << 10, 3, new SegmentSettings(64 << 10, 1 << 10), 1 << 20, 1 << 20, 64 << 10);
        var producers = (PartitionStateStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {PartitionStateStore.class},
                (_, method, arguments) -> producerCalls.add(method.getName() + " " + arguments[0]));
        try {
            logs = LogDirectories.stepped(faults.apply(disk), List.of(DATA), small, clock);
            lifecycle = new ReplicaLifecycle(
                    new LifecycleDependencies(
                            SELF,
                            logs,
                            new Replicas(/* host= */ null, /* dependencies= */ null, ReplicaFixture.budgets()),
                            Map.of("t", this),
                            this,
                            producers,
                            PartitionSettings.DEFAULT,
                            RaftSettings.DEFAULT,
                            clock,
                            /* randomIds= */ () -> 42,
                            this::submit,
                            () -> isCaughtUp,
                            /* state= */ () -> step("flush", ""),
                            () -> hasDiskFailed,
                            fatal::add),
                    this);
            halts().rebuildWith(new RebuildPeers(SELF, this));
            lifecycle.startExisting(image);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void submit(Runnable task) {
        if (isWorkerClosed) {
            throw new RejectedExecutionException();
        }
        work.add(task);
    }

    HaltRecovery halts() {
        return lifecycle.halts();
    }

    @Nullable
    PartitionLog log() {
        return logs.log(GROUP);
    }

    /** Publishes the records without running the worker. */
    void commit(MetadataRecord... records) {
        MetadataDelta delta = new ImageBuilder(image)
                .version(image.version() + 1)
                .applyAll(List.of(records))
                .delta();
        tasks.putAll(delta.tasksFor(SELF));
        image = delta.image();
        lifecycle.onMetadataChange(delta);
    }

    void assign(ReplicaId... replicas) {
        commit(
                MetadataRecords.topicCreated("t", TOPIC, 1, new TreeMap<>()),
                MetadataRecords.partitionCreated(TOPIC, new PartitionImage(0, GROUP, List.of(replicas))));
    }

    void create(ReplicaId... replicas) {
        assign(replicas);
        work();
    }

    void moveAway() {
        commit(MetadataRecords.replicasChanged(GROUP, List.of(SECOND, THIRD)));
    }

    void moveHere() {
        commit(MetadataRecords.reassignmentStarted(GROUP, List.of(1, 2, 3)));
    }

    void deleteTopic() {
        commit(MetadataRecords.topicDeleted(TOPIC));
    }

    /** Runs the worker, and returns the steps since the last call. */
    List<String> work() {
        while (!work.isEmpty()) {
            work.remove().run();
        }
        List<String> taken = List.copyOf(steps);
        steps.clear();
        return taken;
    }

    List<String> advance(long ms) {
        clock.advanceMs(ms);
        lifecycle.retry();
        return work();
    }

    /** Completes the calls of one attempt. Only the first broker responds. */
    List<String> respond(ReleaseReplicaResponse.Builder response) {
        calls.removeFirst().response().complete(response.build());
        calls.forEach(call -> call.response().completeExceptionally(new IOException("unreachable")));
        calls.clear();
        return work();
    }

    private void step(String name, Object subject) throws IOException {
        String failure = failures.get(name);
        if (failure != null) {
            throw new IOException(failure);
        }
        steps.add((name + " " + subject).strip());
    }

    @Override
    public void start(PartitionLog log, RaftSettings raft) throws IOException {
        step("start", log.descriptor().group());
        settings.put(log.descriptor().group(), raft);
    }

    @Override
    public boolean tryRetire(RaftGroupId group) {
        return !isMember;
    }

    @Override
    public boolean isSaving(RaftGroupId group) {
        return isSaving;
    }

    @Override
    public void stop(RaftGroupId group, Runnable whenStopped) {
        steps.add("stop " + group);
        if (stops == null) {
            whenStopped.run();
        } else {
            stops.add(whenStopped);
        }
    }

    @Override
    public void forget(RaftGroupId group) throws IOException {
        assertNull(logs.log(group), "the state must outlive the log");
        step("forget", group);
    }

    @Override
    public boolean offer(PartitionLog log, Starter starter) {
        return starters != null && starters.add(starter);
    }

    @Override
    public void abandon(RaftGroupId group, Runnable whenIdle) {
        whenIdle.run();
    }

    @Override
    public void poll() {
        polls++;
    }

    @Override
    public void close() {
        steps.add("close");
    }

    @Override
    public SortedMap<RaftGroupId, ReplicaTask> tasks() {
        return new TreeMap<>(tasks);
    }

    @Override
    public void taskDone(RaftGroupId group, ReplicaTask task) {
        tasks.remove(group, task);
    }

    @Override
    @SuppressWarnings("unchecked") // Releases are the only calls.
    public <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        calls.add(new Call(brokerId, (ReleaseReplicaRequest) request, new CompletableFuture<>()));
        return (CompletableFuture<R>) calls.getLast().response();
    }

    @Override
    public PeerCalls onBehalfOf(ClientIdentity client) {
        return this;
    }
}

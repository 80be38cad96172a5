package dev.balsa.broker.backup.partition;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.replica.LifecycleDependencies;
import dev.balsa.broker.cluster.replica.ReplicaLifecycle;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.PartitionDependencies;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.compaction.CleanerSettings;
import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.partition.compaction.PrefixChunk;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.state.StoredPartitionStates;
import dev.balsa.broker.queue.leader.QueueFeature;
import dev.balsa.broker.queue.leader.QueueMemory;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.RetentionSettings;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.testing.FakeRegistrar;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.broker.testing.TestState;
import dev.balsa.broker.tiering.RemoteCache;
import dev.balsa.broker.tiering.TieringFeature;
import dev.balsa.broker.tiering.UploadQueue;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.CatchUpThrottle;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.PeerTransport;
import dev.balsa.testing.MemoryObjectStore;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/** Real replicas, logs and cleaners on the test's thread, in simulated time. The test acts as the controller. */
final class SteppedCluster implements ObjectStorage {
    static final int CHUNK_BYTES = 4 << 10;
    static final int SEGMENT_BYTES = 6 << 10;
    private static final Path DATA = Path.of("/data");
    private static final int STEP_MS = 10;

    final MemoryObjectStore store = new MemoryObjectStore();
    final ManualClock clock = new ManualClock();
    final NavigableMap<Integer, Node> nodes = new TreeMap<>();
    final Map<String, RetentionPolicy> policies = new HashMap<>();
    MetadataImage image = MetadataImage.EMPTY;
    boolean writesSegments = true;

    /** One broker process. */
    final class Node implements PeerTransport {
        final CrashFs disk;
        final MemoryStateStore state;
        final LogDirectories logs;
        final MultiRaftHost host;
        final Replicas replicas;
        final ReplicaLifecycle lifecycle;
        final RestoreQueue restores;
        final PartitionCaptures captures;
        private final StoredPartitionStates producers;
        private final NavigableMap<Long, List<Runnable>> tasks = new TreeMap<>();

        /** Starts without metadata, as after a crash before its checkpoint. */
        Node(int id, CrashFs disk, MemoryStateStore state) throws IOException {
            this.disk = disk;
            this.state = state;
            LogStoreSettings settings = new LogStoreSettings(
                    /* journalFileBytes= */ 128 << 10,
                    /* journalFiles= */ 3,
                    new SegmentSettings(SEGMENT_BYTES, 1 << 10),
                    /* queueBytes= */ 8 << 20,
                    /* memoryBytes= */ 8 << 20,
                    /* reserveBytes= */ 64 << 10);
            logs = LogDirectories.stepped(disk, List.of(DATA), settings, clock);
            Executor worker = task -> schedule(task, 0);
            host = MultiRaftHost.stepped(
                    HostSettings.DEFAULT,
                    new HostDependencies(
                            logs,
                            this,
                            clock,
                            _ -> new SplittableRandom(id),
                            worker,
                            Assertions::fail,
                            CatchUpThrottle.NONE));
            producers =
                    new StoredPartitionStates(state, new SnapshotFiles(disk, DATA), Runnable::run, Assertions::fail);
            replicas = new Replicas(
                    host,
                    new PartitionDependencies(
                            clock,
                            producers,
                            (_, _, _, _) -> {},
                            new ReadPools(worker, worker),
                            _ -> new NoReassignment(),
                            _ -> ReplicaFixture.DEFAULT_POLICY,
                            new RetentionDependencies(
                                    new RetentionSettings(500, 1_000),
                                    clock,
                                    group -> () -> Optional.ofNullable(image.partition(group))
                                            .map(one -> policies.get(one.topic())),
                                    () -> CompletableFuture.completedFuture(true),
                                    RareBranches.NONE),
                            cleaner(),
                            List.of(
                                    new QueueFeature(
                                            (_, _) -> List.of(),
                                            _ -> new CompletableFuture<>(),
                                            new QueueMemory(new HeapBudget(0))),
                                    new TieringFeature(
                                            new UploadQueue(SteppedCluster.this, HeapAccount.fixed(64 << 20)),
                                            new RemoteCache(
                                                    SteppedCluster.this,
                                                    HeapAccount.fixed(64 << 20),
                                                    clock,
                                                    this::schedule))),
                            RareBranches.NONE),
                    ReplicaFixture.budgets());
            var dependencies = new LifecycleDependencies(
                    replicaId(id),
                    logs,
                    replicas,
                    Map.of(),
                    TestState.image(new MemoryStateStore(), replicaId(id)),
                    producers,
                    PartitionSettings.DEFAULT,
                    RaftSettings.DEFAULT,
                    clock,
                    new Random(id)::nextLong,
                    worker,
                    () -> true,
                    /* state= */ () -> {},
                    /* hasDiskFailed= */ () -> false,
                    Assertions::fail);
            restores =
                    new RestoreQueue(dependencies, () -> image, SteppedCluster.this, RestoreQueue.MAX_BUFFERED_BYTES);
            lifecycle = new ReplicaLifecycle(dependencies, restores);
            captures =
                    new PartitionCaptures(replicas, SteppedCluster.this, logs.scheduler(), this::schedule, CHUNK_BYTES);
            lifecycle.startExisting(MetadataImage.EMPTY);
            lifecycle.onMetadataChange(MetadataDelta.ofLoaded(image));
        }

        private LogCleaner cleaner() {
            var thread = new ScheduledThreadPoolExecutor(0) {
                @Override
                public @Nullable ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    Node.this.schedule(task, unit.toNanos(delay));
                    return null;
                }
            };
            LogCleaner cleaner = new LogCleaner(
                    new CleanerSettings(HeapAccount.fixed(1 << 30), 1 << 16, 1 << 20, 0),
                    thread,
                    logs.scheduler(),
                    clock,
                    clock,
                    () -> 0,
                    Assertions::fail);
            cleaner.copyFrom((broker, group, from, to) -> submit(Pool.READ, _ -> {
                PartitionLog log = Objects.requireNonNull(node(broker).logs.log(group));
                return PrefixChunk.read(log.compacted(), log.deletedOffset(), from, to, CHUNK_BYTES);
            }));
            return cleaner;
        }

        private void schedule(Runnable task, long delayNanos) {
            tasks.computeIfAbsent(clock.nanos() + delayNanos, _ -> new ArrayList<>())
                    .add(task);
        }

        private void step() {
            lifecycle.retry();
            producers.writeRequestedSnapshots();
            while (!tasks.isEmpty() && tasks.firstKey() <= clock.nanos()) {
                tasks.pollFirstEntry().getValue().forEach(Runnable::run);
            }
            host.iterate(clock.nanos());
            JournaledLogStore directory = (JournaledLogStore) logs.journals().getFirst();
            directory.stepJournal();
            if (writesSegments) {
                directory.stepBackground();
            }
        }

        PartitionLog log(String topic) {
            return Objects.requireNonNull(
                    logs.log(topic(topic).partitions().getFirst().group()));
        }

        @Nullable
        PartitionReplica replica(String topic) {
            return replicas.find(new PartitionId(topic, 0));
        }

        @Override
        public void send(int brokerId, List<GroupMessage> messages) {
            if (nodes.containsKey(brokerId)) {
                node(brokerId).host.onMessages(List.copyOf(messages));
            }
        }

        @Override
        public void close() {}
    }

    private static ReplicaId replicaId(int id) {
        return new ReplicaId(id, new UUID(0, id));
    }

    Node node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    Node start(int id) throws IOException {
        CrashFs disk = new CrashFs(id);
        DataDirectory.format(
                disk, DATA, new DataDirectory.Identity("c", id, replicaId(id).incarnation(), List.of()));
        return start(id, disk, new MemoryStateStore());
    }

    Node start(int id, CrashFs disk, MemoryStateStore state) throws IOException {
        nodes.put(id, new Node(id, disk, state));
        return node(id);
    }

    void stop(int id) {
        nodes.remove(id);
    }

    void runFor(long ms) {
        for (long i = 0; i < ms; i += STEP_MS) {
            clock.advanceMs(STEP_MS);
            nodes.values().forEach(Node::step);
        }
    }

    void runUntil(BooleanSupplier condition) {
        for (int ms = 0; !condition.getAsBoolean(); ms += STEP_MS) {
            assertTrue(ms < 60_000, "the condition does not hold after a minute");
            runFor(STEP_MS);
        }
    }

    <T> T await(CompletableFuture<T> future) {
        runUntil(future::isDone);
        return future.join();
    }

    void commit(MetadataRecord... records) {
        MetadataDelta delta = new ImageBuilder(image).applyAll(List.of(records)).delta();
        image = delta.image();
        nodes.values().forEach(node -> node.lifecycle.onMetadataChange(delta));
    }

    TopicImage topic(String name) {
        return Objects.requireNonNull(image.topics().get(name));
    }

    /** Creates a topic with one partition, which is empty without a backup. */
    void create(String topic, @Nullable PartitionBackupSummary backup, int... brokers) throws IOException {
        UUID id = new UUID(1, image.nextGroupId());
        PartitionImage partition = new PartitionImage(
                0,
                new RaftGroupId(image.nextGroupId()),
                Arrays.stream(brokers).mapToObj(SteppedCluster::replicaId).toList());
        if (backup != null) {
            for (PartitionBackups.Copy copy : PartitionBackups.tieredObjects(describe(backup), keys(), id, 0)) {
                store.copy(copy.from().getKey(), copy.to().getKey());
            }
            StoredObject source = backup.getDescription();
            partition = partition.withRestoreSource(
                    new RestoreSource(source.getKey(), source.getSizeBytes(), source.getChecksum()));
        }
        commit(
                MetadataRecords.topicCreated(topic, id, brokers.length, new TreeMap<>()),
                MetadataRecords.partitionCreated(id, partition));
    }

    PartitionBackup describe(PartitionBackupSummary backup) throws IOException {
        return StoredObjects.read(store, backup.getDescription(), PartitionBackup.parser());
    }

    Optional<PartitionReplica> findLeader(String topic) {
        return nodes.values().stream()
                .flatMap(node -> Stream.ofNullable(node.replica(topic)))
                .filter(replica -> replica.view().leads())
                .findFirst();
    }

    /** Waits for a leader that serves reads. */
    PartitionReplica leader(String topic) {
        CompletableFuture<PartitionReplica> serving = new CompletableFuture<>();
        runUntil(() -> {
            findLeader(topic).ifPresent(leader -> leader.bounds(_ -> serving.complete(leader), _ -> {}));
            return serving.isDone();
        });
        return serving.join();
    }

    /** Returns the batch's offset. */
    long produce(String topic, CheckedBatch batch) {
        PartitionReplica leader = leader(topic);
        Produced produced = new Produced();
        leader.produce(new ProduceWrite(
                batch,
                Acks.QUORUM,
                0,
                clock.inMs(5_000),
                new WritePipeline(),
                false,
                batch.isTransactional() ? new FakeRegistrar().forWrite(leader) : null,
                produced));
        runUntil(produced::isDone);
        return produced.appended().baseOffset();
    }

    /** Returns the log start offset, the offset and a hash of each committed batch, and the last stable offset. */
    List<String> read(String topic) {
        PartitionReplica leader = leader(topic);
        long offset = leader.view().logStartOffset();
        List<String> content = new ArrayList<>(List.of("from " + offset));
        ReadOutcome.Found found;
        do {
            ResultCaptor<ReadOutcome> result = new ResultCaptor<>();
            leader.read(new ReadRequest(offset, 1 << 20, true, 0, Isolation.READ_COMMITTED, result));
            runUntil(result::isDone);
            found = result.get(ReadOutcome.Found.class);
            found.batches().forEach(batch -> content.add(batch.getLong(0) + ":" + batch.hashCode()));
            offset = found.nextOffset();
        } while (offset < found.lastStableOffset());
        content.add("to " + offset);
        return content;
    }

    @Override
    public String url() {
        return "memory:";
    }

    @Override
    public ObjectKeys keys() {
        return new ObjectKeys("c");
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        try {
            return CompletableFuture.completedFuture(task.run(store));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}

package dev.balsa.broker.cluster.replica;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.backup.partition.RestoreQueue;
import dev.balsa.broker.controller.StoredImage;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.host.CoordinatorDependencies;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.KnownTopics;
import dev.balsa.broker.coordinator.group.host.StoredGroups;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.PartitionDependencies;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.state.StoredPartitionStates;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoObjectStorage;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.CatchUpThrottle;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.PeerTransport;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a real log store and Raft host. The test runs the worker manually, so it can crash between tasks. */
class ReplicaLifecycleTest {
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(1, 1));
    private static final ReplicaId OTHER = new ReplicaId(2, new UUID(2, 2));
    private static final UUID TOPIC = new UUID(5, 5);
    private static final RaftGroupId MINE = new RaftGroupId(1);
    private static final RaftGroupId NOT_MINE = new RaftGroupId(2);

    @TempDir
    Path directory;

    private final MemoryStateStore memory = new MemoryStateStore();
    private StoredImage images = TestState.image(memory, SELF);
    private final ConcurrentLinkedQueue<Runnable> work = new ConcurrentLinkedQueue<>();

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService loopThread = Executors.newSingleThreadScheduledExecutor();

    private final List<String> fatal = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private boolean caughtUp = true;
    private @Nullable Instance instance;

    /** The components of one broker process. */
    private final class Instance {
        final LogDirectories logs;
        final MultiRaftHost host;
        final Replicas replicas;
        final ReplicaLifecycle lifecycle;
        final MetadataPublisher metadata;

        Instance() throws IOException {
            logs = LogDirectories.open(
                    new NioFileIo(),
                    List.of(directory),
                    new LogStoreSettings(1 << 20, 3, new SegmentSettings(1 << 20, 4096)));
            host = MultiRaftHost.sharing(
                    List.of(loopThread),
                    HostSettings.DEFAULT,
                    new HostDependencies(
                            logs,
                            new NoopTransport(),
                            System::nanoTime,
                            group -> new SplittableRandom(group.value()),
                            Runnable::run,
                            fatal::add,
                            CatchUpThrottle.NONE));
            StoredPartitionStates producers =
                    new StoredPartitionStates(memory, TestState.snapshots(), Runnable::run, fatal::add);
            replicas = new Replicas(
                    host,
                    new PartitionDependencies(
                            System::nanoTime,
                            producers,
                            (group, term, leader, _) -> {},
                            ReadPools.of(Runnable::run),
                            group -> new NoReassignment(),
                            group -> ReplicaFixture.DEFAULT_POLICY,
                            new TestRetention().dependencies(new ManualClock()),
                            TestRetention.idleCleaner(),
                            List.of(),
                            RareBranches.NONE),
                    ReplicaFixture.budgets());
            Coordinators coordinators = new Coordinators(
                    host,
                    new CoordinatorDependencies(
                            GroupSettings.DEFAULT,
                            new KnownTopics(MetadataImage.EMPTY),
                            group -> new StoredGroups(memory, TestState.snapshots(), group, TestState.CACHE_BYTES),
                            Runnable::run,
                            InstantSource.system(),
                            System::nanoTime,
                            (group, term, leader, _) -> {},
                            group -> new NoReassignment(),
                            new TestRetention().dependencies(new ManualClock()),
                            fatal::add,
                            RareBranches.NONE));
            var dependencies = new LifecycleDependencies(
                    SELF,
                    logs,
                    replicas,
                    Map.of(GroupTopic.NAME, coordinators),
                    images,
                    producers,
                    PartitionSettings.DEFAULT,
                    RaftSettings.DEFAULT,
                    System::nanoTime,
                    new Random(1)::nextLong,
                    work::add,
                    () -> caughtUp,
                    /* state= */ () -> {},
                    /* hasDiskFailed= */ () -> false,
                    fatal::add);
            metadata = new MetadataPublisher(images.load());
            lifecycle = new ReplicaLifecycle(
                    dependencies,
                    new RestoreQueue(
                            dependencies,
                            metadata::image,
                            new NoObjectStorage(new ObjectKeys("c"), 1),
                            RestoreQueue.MAX_BUFFERED_BYTES));
            metadata.listen(lifecycle);
            lifecycle.startExisting(images.load());
        }

        void end() throws IOException {
            host.close();
            logs.close();
        }
    }

    private static final class NoopTransport implements PeerTransport {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {}

        @Override
        public void close() {}
    }

    private Instance instance() throws IOException {
        Instance present = instance;
        if (present == null) {
            present = new Instance();
            instance = present;
        }
        return present;
    }

    private Instance restart() throws IOException {
        instance().end();
        work.clear();
        instance = null;
        return instance();
    }

    @BeforeEach
    void format() throws IOException {
        DataDirectory.format(
                new NioFileIo(),
                directory,
                new DataDirectory.Identity("c", SELF.brokerId(), SELF.incarnation(), List.of()));
    }

    @AfterEach
    void end() throws IOException {
        if (instance != null) {
            instance.end();
        }
        assertEquals(List.of(), fatal);
    }

    private void commit(MetadataRecord... records) throws IOException {
        ImageBuilder builder =
                new ImageBuilder(image).version(image.version() + 1).applyAll(List.of(records));
        MetadataDelta delta = builder.delta();
        TestState.save(images, delta);
        image = delta.image();
        instance().metadata.publish(delta);
    }

    private static MetadataRecord[] topicOfTwo() {
        return new MetadataRecord[] {
            MetadataRecords.topicCreated("t", TOPIC, 1, new TreeMap<>()),
            MetadataRecords.partitionCreated(TOPIC, new PartitionImage(0, MINE, List.of(SELF))),
            MetadataRecords.partitionCreated(TOPIC, new PartitionImage(1, NOT_MINE, List.of(OTHER)))
        };
    }

    private void runWork() {
        for (Runnable task = work.poll(); task != null; task = work.poll()) {
            task.run();
        }
    }

    private void runWorkUntilNoTaskIsLeft() {
        Awaitility.await().until(() -> {
            runWork();
            return images.tasks().isEmpty();
        });
    }

    private List<RaftGroupId> onDisk() throws IOException {
        return instance().logs.groups().stream()
                .map(log -> log.descriptor().group())
                .toList();
    }

    @Test
    void createsAssignedReplicaAndRestartsIt() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        assertNotNull(instance().replicas.find(MINE));
        assertNull(instance().replicas.find(NOT_MINE));
        assertTrue(images.tasks().isEmpty());
        assertNotNull(restart().replicas.find(MINE));
        assertEquals(List.of(MINE), onDisk());
    }

    @Test
    void createsReplicasWhileALargeTopicIsBeingDeleted() throws IOException {
        instance();
        commit(MetadataRecords.topicCreated("large", TOPIC, 1, new TreeMap<>()));
        List<RaftGroupId> groups =
                LongStream.rangeClosed(1, 20).mapToObj(RaftGroupId::new).toList();
        for (int i = 0; i < groups.size(); i++) {
            commit(MetadataRecords.partitionCreated(TOPIC, new PartitionImage(i, groups.get(i), List.of(SELF))));
        }
        runWork();
        commit(MetadataRecords.topicDeleted(TOPIC));
        work.remove().run();
        Replicas replicas = instance().replicas;
        Awaitility.await()
                .until(() -> !work.isEmpty() && groups.stream().allMatch(group -> replicas.find(group) == null));

        UUID topic = new UUID(6, 6);
        RaftGroupId created = new RaftGroupId(21);
        commit(
                MetadataRecords.topicCreated("new", topic, 1, new TreeMap<>()),
                MetadataRecords.partitionCreated(topic, new PartitionImage(0, created, List.of(SELF))));
        while (replicas.find(created) == null) {
            work.remove().run();
        }
        assertEquals(groups.size() - 1, images.tasks().size());
        runWorkUntilNoTaskIsLeft();
    }

    @Test
    void resumesCreationAfterCrash() throws IOException {
        instance();
        commit(topicOfTwo());
        restart();
        assertNull(instance().replicas.find(MINE));
        runWork();
        assertNotNull(instance().replicas.find(MINE));
        assertTrue(images.tasks().isEmpty());
    }

    @Test
    void resumesDeletionAfterCrash() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        commit(MetadataRecords.topicDeleted(TOPIC));
        restart();
        assertNull(instance().replicas.find(MINE), "a deleted replica is not restarted");
        runWorkUntilNoTaskIsLeft();
        assertEquals(List.of(), restart().logs.groups());
    }

    @Test
    void aDeletionIsLeftToTheNextStartWhenTheBrokerStops() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        commit(MetadataRecords.topicDeleted(TOPIC));
        work.remove().run();
        Awaitility.await().until(() -> !work.isEmpty());
        instance().lifecycle.close();
        runWork();
        restart();
        assertEquals(List.of(MINE), onDisk());
        runWorkUntilNoTaskIsLeft();
        assertEquals(List.of(), restart().logs.groups());
    }

    @Test
    void aCommittedDeletionRemovesTheReplica() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        commit(MetadataRecords.topicDeleted(TOPIC));
        runWorkUntilNoTaskIsLeft();
        assertNull(instance().replicas.find(MINE));
        assertEquals(List.of(), restart().logs.groups());
    }

    private static MetadataRecord registered(ReplicaId broker) {
        return MetadataRecords.brokerRegistered(new BrokerRegistration(
                broker.brokerId(),
                broker.incarnation(),
                "h:" + broker.brokerId(),
                "p:" + broker.brokerId(),
                "",
                false));
    }

    @Test
    void reassignmentAddsAndRemovesReplicasAcrossRestarts() throws IOException {
        instance();
        commit(registered(SELF), registered(OTHER));
        commit(topicOfTwo());
        runWork();
        commit(
                MetadataRecords.reassignmentStarted(NOT_MINE, List.of(SELF.brokerId())),
                MetadataRecords.reassignmentStarted(MINE, List.of(OTHER.brokerId())));
        restart();
        runWork();
        assertNotNull(instance().replicas.find(MINE), "the replica votes until its group removes it");
        GroupLog joined = instance().logs.groups().stream()
                .filter(log -> log.descriptor().group().equals(NOT_MINE))
                .findFirst()
                .orElse(null);
        assertNull(joined, "created after the restart, not recovered from disk");
        PartitionReplica replica = instance().replicas.find(NOT_MINE);
        assertNotNull(replica);
        restart();
        assertEquals(
                List.of(Configuration.ofVoters(List.of(SELF)), Configuration.EMPTY),
                instance().logs.groups().stream()
                        .map(log -> log.descriptor().initialConfiguration())
                        .toList());
        commit(
                MetadataRecords.replicasChanged(MINE, List.of(OTHER)),
                MetadataRecords.replicasChanged(NOT_MINE, List.of(OTHER)));
        Awaitility.await().until(() -> {
            instance().lifecycle.retry();
            runWork();
            return images.tasks().keySet().equals(Set.of(MINE));
        });
        assertNull(instance().replicas.find(NOT_MINE));
        assertNotNull(
                instance().replicas.find(MINE),
                "still a member of its group: the assignment may be a replayed, stale one");
        restart();
        assertEquals(List.of(MINE), onDisk());
    }

    @Test
    void replicaReassignedBackBeforeDeletionKeepsItsLog() throws IOException {
        instance();
        commit(registered(SELF), registered(OTHER));
        commit(topicOfTwo());
        runWork();
        PartitionReplica before = instance().replicas.find(MINE);
        commit(MetadataRecords.replicasChanged(MINE, List.of(OTHER)));
        commit(MetadataRecords.reassignmentStarted(MINE, List.of(SELF.brokerId())));
        runWorkUntilNoTaskIsLeft();
        assertSame(before, instance().replicas.find(MINE));
        restart();
        assertEquals(List.of(MINE), onDisk());
    }

    @Test
    void createsNoReplicaUntilMetadataCatchesUp() throws IOException {
        caughtUp = false;
        instance();
        commit(topicOfTwo());
        runWork();
        assertNull(instance().replicas.find(MINE), "the partition may have been reassigned since");
        caughtUp = true;
        instance().lifecycle.retry();
        runWork();
        assertNotNull(instance().replicas.find(MINE));
    }

    @Test
    void recreatedTopicGetsNewReplica() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        UUID again = new UUID(9, 9);
        RaftGroupId newGroup = new RaftGroupId(3);
        commit(MetadataRecords.topicDeleted(TOPIC));
        commit(
                MetadataRecords.topicCreated("t", again, 1, new TreeMap<>()),
                MetadataRecords.partitionCreated(again, new PartitionImage(0, newGroup, List.of(SELF))));
        Awaitility.await().until(() -> {
            instance().lifecycle.retry();
            runWork();
            return images.tasks().isEmpty();
        });
        assertNull(instance().replicas.find(MINE));
        assertNotNull(instance().replicas.find(newGroup));
        restart();
        assertEquals(List.of(newGroup), onDisk());
    }

    @Test
    void deletionCancelsPendingCreation() throws IOException {
        instance();
        commit(topicOfTwo());
        commit(MetadataRecords.topicDeleted(TOPIC));
        runWorkUntilNoTaskIsLeft();
        assertEquals(List.of(), restart().logs.groups());
    }

    /** Missing or lagging metadata must never cause a replica to be deleted. */
    @Test
    void keepsReplicaMissingFromImage() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        instance().end();
        images = TestState.image(new MemoryStateStore(), SELF);
        image = MetadataImage.EMPTY;
        instance = null;
        assertNotNull(instance().replicas.find(MINE), "it runs, so that its partition can fail over");
        commit(MetadataRecords.topicCreated("other", new UUID(6, 6), 1, new TreeMap<>()));
        runWork();
        assertEquals(List.of(MINE), onDisk());
    }

    @Test
    void replicaWithLostLogIsNotRecreated() throws IOException {
        instance();
        commit(topicOfTwo());
        images.taskDone(MINE, ReplicaTask.CREATE);
        restart();
        runWork();
        assertNull(
                instance().replicas.find(MINE),
                "an empty replica could elect a leader that lacks acknowledged records");
        assertEquals(List.of(), onDisk());
        assertNotNull(requireNonNull(images.load().partition(MINE)));
    }

    @Test
    void replayingTheMetadataLogChangesNothing() throws IOException {
        instance();
        commit(topicOfTwo());
        runWork();
        var before = instance().replicas.find(MINE);
        MetadataDelta again = new ImageBuilder(MetadataImage.EMPTY)
                .applyAll(List.of(topicOfTwo()))
                .delta();
        instance().metadata.publish(again);
        runWork();
        assertEquals(before, instance().replicas.find(MINE));
        assertFalse(images.tasks().containsKey(MINE));
    }

    @Test
    void aMoveRemovesNoReplicaWhileTheMetadataLogIsReplayed() throws IOException {
        instance();
        commit(registered(SELF), registered(OTHER));
        commit(topicOfTwo());
        commit(MetadataRecords.reassignmentStarted(NOT_MINE, List.of(SELF.brokerId())));
        runWork();

        caughtUp = false;
        commit(MetadataRecords.replicasChanged(NOT_MINE, List.of(OTHER)));
        runWork();
        assertNotNull(instance().replicas.find(NOT_MINE), "a later entry may move it back");

        caughtUp = true;
        instance().lifecycle.retry();
        runWorkUntilNoTaskIsLeft();
        assertNull(instance().replicas.find(NOT_MINE));
    }
}

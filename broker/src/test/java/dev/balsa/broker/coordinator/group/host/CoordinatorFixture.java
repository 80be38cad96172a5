package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.testing.FakeGroup;
import dev.balsa.broker.testing.FakeHost;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A coordinator on a Raft group that the test drives manually. */
final class CoordinatorFixture {
    static final RaftGroupId ID = new RaftGroupId(9);
    static final UUID TOPIC = new UUID(1, 1);
    static final String GROUP = "g";
    private static final long TICK_MS = 50;
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(7, 1));

    final ManualClock clock = new ManualClock();
    final MemoryStateStore memory = new MemoryStateStore();
    final List<String> fatal = new ArrayList<>();
    final KnownTopics topics = new KnownTopics(image(4));
    FakeGroup raft;
    GroupCoordinator coordinator;

    private final ArrayDeque<Runnable> pendingWrites = new ArrayDeque<>();
    private boolean storeStalled;
    final TestRetention retention = new TestRetention();

    private final GroupSettings settings;

    CoordinatorFixture() {
        this(GroupSettings.DEFAULT);
    }

    CoordinatorFixture(GroupSettings settings) {
        this.settings = settings;
        start();
    }

    /** Starts or restarts the coordinator with an empty log and the existing state store. */
    void start() {
        FakeHost host = new FakeHost();
        Coordinators coordinators = new Coordinators(
                host,
                new CoordinatorDependencies(
                        settings,
                        topics,
                        group -> new StoredGroups(memory, TestState.snapshots(), group, TestState.CACHE_BYTES),
                        this::work,
                        () -> Instant.ofEpochMilli(clock.millis()),
                        clock,
                        (group, term, leader, _) -> {},
                        group -> new NoReassignment(),
                        retention.dependencies(clock),
                        fatal::add,
                        RareBranches.NONE));
        try {
            coordinators.start(
                    new FakeLog(new GroupDescriptor(
                            ID, GroupTopic.NAME, new UUID(2, 2), 3, SELF, Configuration.ofVoters(List.of(SELF)))),
                    RaftSettings.DEFAULT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        raft = Objects.requireNonNull(host.group(ID));
        raft.confirmsReads(true);
        coordinator = Objects.requireNonNull(coordinators.find(ID));
    }

    private void work(Runnable task) {
        pendingWrites.add(task);
        if (!storeStalled) {
            resumeStore();
        }
    }

    /** Delays all further writes to the state store. */
    void stallStore() {
        storeStalled = true;
    }

    void resumeStore() {
        storeStalled = false;
        for (Runnable task = pendingWrites.poll(); task != null; task = pendingWrites.poll()) {
            task.run();
        }
    }

    static MetadataImage image(int partitions) {
        ImageBuilder image = new ImageBuilder(MetadataImage.EMPTY).version(5);
        image.apply(MetadataRecords.topicCreated("t", TOPIC, 1, new TreeMap<>()));
        for (int i = 0; i < partitions; i++) {
            image.apply(MetadataRecords.partitionCreated(
                    TOPIC, new PartitionImage(i, new RaftGroupId(20 + i), List.of(SELF))));
        }
        return image.image();
    }

    CompletableFuture<CoordinatorReply> submit(GroupRequest request, int maxWaitMs) {
        return submit(request, 10, maxWaitMs);
    }

    CompletableFuture<CoordinatorReply> submit(GroupRequest request, int sizeBytes, int maxWaitMs) {
        CompletableFuture<CoordinatorReply> reply =
                coordinator.submit(request, sizeBytes, maxWaitMs, clock.inMs(10_000));
        raft.run();
        return reply;
    }

    CompletableFuture<CoordinatorReply> join(String member) {
        return submit(heartbeat(member, 0, null), 0);
    }

    /** Joins and waits for the response. */
    void joinAndCommit(String member) {
        CompletableFuture<CoordinatorReply> reply = join(member);
        raft.commitAll();
        reply.join();
    }

    static GroupRequest.Heartbeat heartbeat(String member, long epoch, SortedSet<PartitionKey> owned) {
        return new GroupRequest.Heartbeat(
                GROUP,
                member,
                epoch,
                "",
                epoch == 0 ? Subscription.ofTopics(List.of("t")) : null,
                owned == null ? null : GroupRequest.Owned.of(owned),
                0,
                0,
                0,
                0,
                "",
                "client",
                "host",
                false);
    }

    static GroupRequest.Commit commit(int partition, long offset) {
        return new GroupRequest.Commit(
                "simple", "", "", 0, 0, List.of(new GroupRequest.Commit.Offset("t", TOPIC, partition, offset, -1, "")));
    }

    void tick(long forMs) {
        for (long ms = 0; ms < forMs; ms += TICK_MS) {
            clock.advanceMs(TICK_MS);
            raft.tickIfDue(clock);
        }
    }

    /** Reads the committed state, as a client would. */
    GroupCoordinator.ReadResult read() {
        CompletableFuture<GroupCoordinator.ReadResult> read = coordinator.read(GROUP, clock.inMs(10_000));
        raft.run();
        tick(50);
        raft.acknowledgeHeartbeat();
        return read.join();
    }

    static String reason(CompletableFuture<?> failed) {
        try {
            failed.getNow(null);
            return failed.isDone() ? "done" : "open";
        } catch (CompletionException e) {
            return ((FailureException) Objects.requireNonNull(e.getCause()))
                    .failure()
                    .reason()
                    .name();
        }
    }
}

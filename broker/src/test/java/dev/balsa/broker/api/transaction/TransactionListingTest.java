package dev.balsa.broker.api.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.InternalTopic;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.coordinator.transaction.StoredTransactions;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.coordinator.transaction.TransactionDependencies;
import dev.balsa.broker.coordinator.transaction.TransactionSettings;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.broker.testing.FakeGroup;
import dev.balsa.broker.testing.FakeHost;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.OpenAccess;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 lists its own transactional ids. It leads partition 0 of the transactions topic, and broker 2 leads 1. */
class TransactionListingTest {
    private static final String TOPIC = TransactionCoordinators.TOPIC;
    private static final UUID TOPIC_ID = new UUID(2, 2);
    private static final RaftGroupId LOCAL = new RaftGroupId(1);
    private static final RaftGroupId REMOTE = new RaftGroupId(2);
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(7, 1));
    private static final ReplicaId OTHER = new ReplicaId(2, new UUID(7, 2));

    private final ManualClock clock = new ManualClock();
    private FakeGroup raft;
    private TransactionApi api;

    @BeforeEach
    void start() throws IOException {
        MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.topicCreated(TOPIC, TOPIC_ID, 1, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(TOPIC_ID, new PartitionImage(0, LOCAL, List.of(SELF))))
                .apply(MetadataRecords.partitionCreated(TOPIC_ID, new PartitionImage(1, REMOTE, List.of(OTHER))))
                .image();
        MetadataSource metadata = () -> image;
        LeadershipTable table = new LeadershipTable(1, 10);
        table.observe(LOCAL, 1, 1);
        table.observe(REMOTE, 1, 2);
        var router = new TransactionRouter(
                1,
                new InternalTopic(TOPIC, _ -> fail("the topic exists"), metadata, null),
                new KnownLeaders(metadata, table, _ -> false, _ -> true, _ -> {}),
                startCoordinator(),
                metadata,
                () -> fail("a listing needs no producer id"));
        api = new TransactionApi(
                router,
                metadata,
                null,
                Runnable::run,
                clock,
                () -> Instant.EPOCH,
                OpenAccess.control(),
                Interception.NONE);
    }

    @Test
    void localListingNeedsNoOtherBroker() {
        assertEquals(List.of(0), listLocally().resultNow().getCoveredPartitionsList());
    }

    /** A Kafka client would take the empty page for a broker without transactions. */
    @Test
    void localListingFailsIfALocalCoordinatorRejectsTheRead() {
        raft.loopIsFull(true);

        CompletableFuture<ListTransactionsResponse> listing = listLocally();

        assertTrue(listing.isCompletedExceptionally(), "the listing did not fail");
        assertEquals(
                ErrorReason.NO_LEADER, Futures.failure(listing.exceptionNow()).reason());
    }

    private CompletableFuture<ListTransactionsResponse> listLocally() {
        var query = ListTransactionsRequest.newBuilder().setNoForward(true).build();
        CompletableFuture<ListTransactionsResponse> listing = api.list(new TestContext(), query);
        raft.run();
        return listing;
    }

    private TransactionCoordinators startCoordinator() throws IOException {
        FakeHost host = new FakeHost();
        MemoryStateStore store = new MemoryStateStore();
        var coordinators = new TransactionCoordinators(
                host,
                new TransactionDependencies(
                        new TransactionSettings(
                                10_000, 60_000, 1 << 20, Long.MAX_VALUE, TestState.CACHE_BYTES, () -> false),
                        _ -> false,
                        _ -> List.of(),
                        group -> new StoredTransactions(store, TestState.snapshots(), group, TestState.CACHE_BYTES),
                        Runnable::run,
                        () -> Instant.ofEpochMilli(clock.millis()),
                        clock,
                        (_, _, _, _) -> {},
                        _ -> new NoReassignment(),
                        new TestRetention().dependencies(clock),
                        Assertions::fail,
                        RareBranches.NONE));
        var descriptor = new GroupDescriptor(LOCAL, TOPIC, TOPIC_ID, 0, SELF, Configuration.ofVoters(List.of(SELF)));
        coordinators.start(new FakeLog(descriptor), RaftSettings.DEFAULT);
        raft = host.group(LOCAL);
        raft.confirmsReads(true);
        raft.leadReady(1);
        return coordinators;
    }
}

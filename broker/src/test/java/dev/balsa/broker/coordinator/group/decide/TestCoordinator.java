package dev.balsa.broker.coordinator.group.decide;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.group.codec.GroupFormatException;
import dev.balsa.broker.coordinator.group.codec.GroupRecordBatch;
import dev.balsa.broker.coordinator.group.host.StoredGroups;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A coordinator leader and follower without a log: records are applied to both immediately. */
final class TestCoordinator {
    static final String GROUP = "g";

    final FixedTopics topics;
    GroupsState state = GroupsState.EMPTY;
    GroupsState follower = GroupsState.EMPTY;
    GroupsQuota quota = new GroupsQuota(GroupSettings.DEFAULT, 1);
    long nowMs = 1_000;
    List<GroupRecord> lastRecords = List.of();

    private final MemoryStateStore memory = new MemoryStateStore();
    private final StoredGroups store =
            new StoredGroups(memory, TestState.snapshots(), new RaftGroupId(1), TestState.CACHE_BYTES);
    private long index;
    private long term = 1;

    TestCoordinator(FixedTopics topics) {
        this.topics = topics;
    }

    /** Starts a new term. */
    void lead(GroupSettings settings) {
        quota = new GroupsQuota(settings, ++term);
    }

    DecisionRound.Result handle(GroupRequest request) throws FailureException {
        return handle(request, FairShares.ANONYMOUS);
    }

    DecisionRound.Result handle(GroupRequest request, String principal) throws FailureException {
        DecisionRound round = new DecisionRound(GroupSettings.DEFAULT, quota, state, topics, ++nowMs);
        DecisionRound.Result result = round.add(request, principal);
        applyRound(round);
        return result;
    }

    /** Handles several requests in one round; none may be rejected. */
    void handleAll(List<? extends GroupRequest> requests) throws FailureException {
        DecisionRound round = new DecisionRound(GroupSettings.DEFAULT, quota, state, topics, ++nowMs);
        for (GroupRequest request : requests) {
            round.add(request);
        }
        applyRound(round);
    }

    void applyRound(DecisionRound round) {
        round.finish();
        lastRecords = round.records();
        state = round.state();
        if (!lastRecords.isEmpty()) {
            try {
                GroupRecordBatch received = GroupRecordBatch.decode(new GroupRecordBatch(lastRecords, nowMs).encode());
                follower = follower.apply(received.records(), received.timeMs());
                if (++index % 7 == 0) {
                    store.save(new Checkpoint<>(index, state));
                    // From here on, the follower reads its empty groups from the store.
                    follower = new StoredGroups(memory, TestState.snapshots(), new RaftGroupId(1), /* cacheBytes= */ 0)
                            .load();
                    assertEquals(TestState.content(state), TestState.content(follower), "checkpoint");
                }
            } catch (GroupFormatException | IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    Group group() {
        return Objects.requireNonNull(state.group(GROUP));
    }

    Member member(String id) {
        return Objects.requireNonNull(group().member(id), id);
    }

    PartitionKey partition(String topic, int number) {
        return new PartitionKey(topics.id(topic), number);
    }

    SortedSet<PartitionKey> assigned(String id) {
        return new TreeSet<>(member(id).assigned().keySet());
    }

    static GroupRequest.Heartbeat join(String id, String... names) {
        return beat(id, 0, "", Subscription.ofTopics(List.of(names)), null, "");
    }

    static GroupRequest.Heartbeat joinStatic(String id, String instance, String... names) {
        return beat(id, 0, instance, Subscription.ofTopics(List.of(names)), null, "");
    }

    /** A heartbeat that reports exactly the member's assignment as owned. */
    GroupRequest.Heartbeat confirm(String id) {
        return beat(id, member(id).epoch(), "", null, assigned(id), "");
    }

    static GroupRequest.Heartbeat beat(
            String id,
            long epoch,
            String instance,
            @Nullable Subscription subscription,
            @Nullable SortedSet<PartitionKey> owned,
            String assignor) {
        return new GroupRequest.Heartbeat(
                GROUP,
                id,
                epoch,
                instance,
                subscription,
                owned == null ? null : GroupRequest.Owned.of(owned),
                0,
                0,
                0,
                0,
                assignor,
                "client",
                "host",
                false);
    }

    static GroupRequest.Leave leave(String id) {
        return new GroupRequest.Leave(GROUP, id, 0, false, "closed");
    }

    GroupRequest.Commit commit(String id, long epoch, long sequence, String topic, int partition, long offset) {
        return new GroupRequest.Commit(
                GROUP,
                id,
                "",
                epoch,
                sequence,
                List.of(new GroupRequest.Commit.Offset(topic, topics.id(topic), partition, offset, -1, "")));
    }
}

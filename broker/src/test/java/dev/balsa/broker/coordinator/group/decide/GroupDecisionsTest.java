package dev.balsa.broker.coordinator.group.decide;

import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.GROUP;
import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.beat;
import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.join;
import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.joinStatic;
import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.leave;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.NamePattern;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Scenario tests of the group state machine. */
class GroupDecisionsTest {
    private final TestCoordinator coordinator = new TestCoordinator(new FixedTopics().with("t", 4));

    @Test
    void boundsRepetitionCountsBeforeCompilingAPattern() throws FailureException {
        NamePattern.compile("topic", "t-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
        FailureException rejected =
                assertThrows(FailureException.class, () -> NamePattern.compile("topic", "(ab){100}(cd){100}"));
        assertTrue(rejected.getMessage().contains("repetition counts"), rejected.getMessage());
    }

    @Test
    void boundsTheSizeOfACompiledPattern() throws FailureException {
        NamePattern.compile("topic", "a{490}b{490}");
        GroupRequest request = beat("a", 0, "", new Subscription(List.of(), "a{510}b{510}"), null, "");
        FailureException rejected = assertThrows(FailureException.class, () -> coordinator.handle(request));
        assertEquals(ErrorReason.INVALID_PATTERN, rejected.failure().reason());
        assertTrue(rejected.getMessage().contains("too complex"), rejected.getMessage());
    }

    @Test
    void revokesOnlyMovedPartitionsAndAssignsAfterConfirmation() throws FailureException {
        coordinator.handle(join("a", "t"));
        long before = coordinator.member("a").assigned().get(coordinator.partition("t", 0));
        coordinator.handle(join("b", "t"));
        assertEquals(keys(0, 1), coordinator.assigned("a"));
        assertEquals(before, coordinator.member("a").assigned().get(coordinator.partition("t", 0)));
        assertEquals(keys(), coordinator.assigned("b"));
        coordinator.handle(coordinator.confirm("a"));
        assertEquals(keys(2, 3), coordinator.assigned("b"));
        assertFalse(coordinator.group().isRebalancing());
    }

    @Test
    void aHeartbeatFromBeforeTheRevocationConfirmsNothing() throws FailureException {
        coordinator.handle(join("a", "t"));
        long old = coordinator.member("a").epoch();
        coordinator.handle(join("b", "t"));
        coordinator.handle(beat("a", old, "", null, new TreeSet<>(), ""));
        assertEquals(
                keys(2, 3), new TreeSet<>(coordinator.member("a").revoking().keySet()));
        assertEquals(keys(), coordinator.assigned("b"));
    }

    @Test
    void aCommitFromAnEarlierOwnershipIsStale() throws FailureException {
        coordinator.handle(join("a", "t"));
        GroupRequest.Commit late =
                coordinator.commit("a", coordinator.member("a").epoch(), 1, "t", 3, 5);
        coordinator.handle(join("b", "t"));
        coordinator.handle(coordinator.confirm("a"));
        assertEquals(ErrorReason.PARTITION_NOT_OWNED, partitionError(late));
        assertNull(commit("b", 3, 8));
        coordinator.handle(leave("b"));
        assertEquals(keys(0, 1, 2, 3), coordinator.assigned("a"));
        assertEquals(ErrorReason.STALE_MEMBER_EPOCH, partitionError(late));
        assertEquals(8, offset(3));
        assertNull(commit("a", 3, 9));
    }

    @Test
    void rejectsCommitExactlyOneEpochBeforeTheAssignment() throws FailureException {
        coordinator.handle(join("a", "t"));
        coordinator.handle(join("b", "t"));
        coordinator.handle(coordinator.confirm("a"));
        coordinator.handle(leave("b"));
        long assignedEpoch = coordinator.member("a").assigned().get(coordinator.partition("t", 3));
        assertNull(partitionError(coordinator.commit("a", assignedEpoch, 1, "t", 3, 8)));
        assertEquals(
                ErrorReason.STALE_MEMBER_EPOCH,
                partitionError(coordinator.commit("a", assignedEpoch - 1, 2, "t", 3, 5)));
        assertEquals(8, offset(3));
    }

    @Test
    void acceptsOldEpochForContinuouslyOwnedPartition() throws FailureException {
        coordinator.handle(join("a", "t"));
        GroupRequest.Commit kept =
                coordinator.commit("a", coordinator.member("a").epoch(), 1, "t", 0, 5);
        coordinator.handle(join("b", "t"));
        coordinator.handle(coordinator.confirm("a"));
        assertNull(partitionError(kept));
        assertEquals(5, offset(0));
    }

    @Test
    void ignoresReorderedCommit() throws FailureException {
        coordinator.handle(join("a", "t"));
        long epoch = coordinator.member("a").epoch();
        assertNull(partitionError(coordinator.commit("a", epoch, 2, "t", 0, 20)));
        assertNull(partitionError(coordinator.commit("a", epoch, 1, "t", 0, 10)));
        assertEquals(20, offset(0));
        assertNull(partitionError(coordinator.commit("a", epoch, 3, "t", 0, 10)), "a deliberate rewind is allowed");
        assertEquals(10, offset(0));
    }

    @Test
    void concurrentJoinsCauseOneRebalance() throws FailureException {
        List<GroupRequest> joins = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            joins.add(join("m" + i, "t"));
        }
        coordinator.handleAll(joins);
        assertEquals(1, coordinator.group().history().size());
        assertEquals(16, coordinator.group().history().getFirst().events().size());
        assertEquals(4, coordinator.group().history().getFirst().moreEvents());
        assertFalse(coordinator.group().isRebalancing(), "surplus members stay idle");
        coordinator.handle(leave("m0"));
        for (int i = 1; i < 20; i++) {
            coordinator.handle(coordinator.confirm("m" + i));
        }
        int assigned = 0;
        for (int i = 1; i < 20; i++) {
            assigned += coordinator.assigned("m" + i).size();
        }
        assertEquals(4, assigned, "an idle member takes over");
    }

    @Test
    void aStaticMemberThatReturnsKeepsItsPartitions() throws FailureException {
        coordinator.handle(joinStatic("a", "box-1", "t"));
        coordinator.handle(joinStatic("b", "box-2", "t"));
        coordinator.handle(coordinator.confirm("a"));
        SortedSet<PartitionKey> others = coordinator.assigned("b");
        coordinator.handle(joinStatic("a2", "box-1", "t"));
        assertEquals(keys(0, 1), coordinator.assigned("a2"));
        assertEquals(others, coordinator.assigned("b"));
        assertEquals(0, coordinator.group().history().getFirst().moved());
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, beat("a", 2, "box-1", null, null, ""));
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, joinStatic("a", "box-1", "t"));
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, coordinator.commit("a", 2, 1, "t", 0, 1));
    }

    /** A paused member resumes after several replacements; the current instance must keep its assignment. */
    @Test
    void fencesStaticMemberAfterSeveralReplacements() throws FailureException {
        coordinator.handle(joinStatic("a0", "box", "t"));
        long old = coordinator.member("a0").epoch();
        for (int i = 1; i <= 40; i++) {
            coordinator.handle(joinStatic("a" + i, "box", "t"));
        }
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, beat("a0", old, "box", null, null, ""));
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, coordinator.commit("a30", old, 1, "t", 0, 1));
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, new GroupRequest.Commit(GROUP, "a0", "box", old, 1, List.of()));
        // The old member detects that its session expired and rejoins.
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, joinAgain("a0", "box", old));
        assertRejected(ErrorReason.FENCED_INSTANCE_ID, joinStatic("a30", "box", "t"));
        assertEquals(keys(0, 1, 2, 3), coordinator.assigned("a40"));
        coordinator.handle(leave("a40"));
        coordinator.handle(joinAgain("a0", "box", old));
        assertEquals(keys(0, 1, 2, 3), coordinator.assigned("a0"), "the instance id is free again");
    }

    private static GroupRequest joinAgain(String id, String instance, long lastEpoch) {
        return new GroupRequest.Heartbeat(
                GROUP,
                id,
                0,
                instance,
                Subscription.ofTopics(List.of("t")),
                null,
                lastEpoch,
                0,
                0,
                0,
                "",
                "",
                "",
                false);
    }

    /** The retry of a heartbeat whose response was lost arrives after the heartbeat that confirms the revocation. */
    @Test
    void reorderedHeartbeatDoesNotUndoRevocation() throws FailureException {
        coordinator.handle(join("a", "t"));
        SortedSet<PartitionKey> all = coordinator.assigned("a");
        coordinator.handle(join("b", "t"));
        long revocationEpoch = coordinator.member("a").epoch();
        coordinator.handle(coordinator.confirm("a"));
        coordinator.handle(beat("a", revocationEpoch, "", null, all, ""));
        assertEquals(keys(2, 3), coordinator.assigned("b"), "the revocation is not undone");
        assertEquals(keys(0, 1), coordinator.assigned("a"));
        coordinator.topics.with("t", 5);
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        coordinator.handle(coordinator.confirm("b"));
        long later = coordinator.member("a").epoch();
        assertTrue(later > revocationEpoch);
        assertRejected(ErrorReason.FENCED_MEMBER_EPOCH, beat("a", later, "", null, all, ""));
    }

    @Test
    void resolvesOwnedPartitionsByTopicName() throws FailureException {
        coordinator.handle(join("a", "t"));
        coordinator.handle(join("b", "t"));
        long revocationEpoch = coordinator.member("a").epoch();
        SortedMap<String, SortedSet<Integer>> named = new TreeMap<>();
        named.put("t", new TreeSet<>(List.of(0, 1, 2, 3)));
        named.put("gone", new TreeSet<>(List.of(0)));
        coordinator.handle(owning("a", revocationEpoch, named));
        assertEquals(keys(), coordinator.assigned("b"), "member a still owns all partitions");
        named.put("t", new TreeSet<>(List.of(0, 1)));
        coordinator.handle(owning("a", revocationEpoch, named));
        assertEquals(keys(2, 3), coordinator.assigned("b"));
    }

    private static GroupRequest owning(String id, long epoch, SortedMap<String, SortedSet<Integer>> named) {
        GroupRequest.Owned owned = new GroupRequest.Owned(new TreeSet<>(), named);
        return new GroupRequest.Heartbeat(GROUP, id, epoch, "", null, owned, 0, 0, 0, 0, "", "", "", false);
    }

    @Test
    void staticMemberCanLeaveTemporarily() throws FailureException {
        coordinator.handle(joinStatic("a", "box-1", "t"));
        coordinator.handle(join("b", "t"));
        coordinator.handle(
                new GroupRequest.Leave(GROUP, "a", coordinator.member("a").epoch(), true, "restart"));
        assertEquals(keys(2, 3), coordinator.assigned("b"), "an absent static member need not confirm revocation");
        assertEquals(keys(0, 1), coordinator.assigned("a"));
        coordinator.handle(joinStatic("a2", "box-1", "t"));
        assertEquals(keys(0, 1), coordinator.assigned("a2"));
        assertFalse(coordinator.member("a2").away());
        assertRejected(
                ErrorReason.INVALID_REQUEST,
                new GroupRequest.Leave(GROUP, "b", coordinator.member("b").epoch(), true, ""));
    }

    @Test
    void topicChangesKeepOtherAssignments() throws FailureException {
        coordinator.handle(beat("a", 0, "", new Subscription(List.of(), "t.*"), null, "sticky"));
        coordinator.handle(beat("b", 0, "", new Subscription(List.of(), "t.*"), null, "sticky"));
        coordinator.handle(coordinator.confirm("a"));
        SortedSet<PartitionKey> before = coordinator.assigned("a");
        long epoch = coordinator.member("a").epoch();
        coordinator.topics.with("t", 5).with("t2", 1).with("other", 3);
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        assertTrue(coordinator.assigned("a").containsAll(before));
        assertEquals(
                6, coordinator.assigned("a").size() + coordinator.assigned("b").size());
        assertTrue(coordinator.member("a").epoch() >= epoch);
        assertEquals(
                Cause.TOPICS_CHANGED,
                coordinator.group().history().getFirst().events().getFirst().cause());
        commit("a", coordinator.assigned("a").first().partition(), 3);
        coordinator.topics.remove("t");
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        assertEquals(
                1, coordinator.assigned("a").size() + coordinator.assigned("b").size());
        assertEquals(
                Set.of(coordinator.partition("t2", 0)),
                coordinator.group().offsets().keySet());
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        assertTrue(coordinator.lastRecords.isEmpty(), "unchanged topics write no records");
    }

    @Test
    void removesMemberAfterRebalanceTimeout() throws FailureException {
        coordinator.handle(join("a", "t"));
        coordinator.handle(join("b", "t"));
        long revoked = coordinator.member("a").epoch();
        SortedMap<PartitionKey, Long> late = coordinator.member("a").revoking();
        SortedMap<PartitionKey, Long> earlier = new TreeMap<>();
        late.forEach((partition, since) -> earlier.put(partition, since - 1));
        coordinator.handle(new GroupRequest.Expire(GROUP, "a", Cause.REBALANCE_TIMEOUT, earlier, "late"));
        assertNotNull(coordinator.group().member("a"), "the timeout of an earlier revocation is ignored");
        coordinator.handle(new GroupRequest.Expire(GROUP, "a", Cause.REBALANCE_TIMEOUT, late, "late"));
        assertNull(coordinator.group().member("a"));
        assertEquals(keys(0, 1, 2, 3), coordinator.assigned("b"));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, beat("a", revoked, "", null, null, ""));
    }

    @Test
    void recreatedGroupStartsAboveOldEpochs() throws FailureException {
        coordinator.handle(join("a", "t"));
        long old = coordinator.member("a").epoch();
        coordinator.handle(leave("a"));
        coordinator.handle(new GroupRequest.RemoveGroup(GROUP));
        assertNull(coordinator.state.group(GROUP));
        coordinator.handle(join("a", "t"));
        assertTrue(coordinator.member("a").joinEpoch() > old);
        assertRejected(ErrorReason.FENCED_MEMBER_EPOCH, coordinator.commit("a", old, 1, "t", 0, 1));
    }

    @Test
    void rejectsInvalidRequestsWithSpecificErrors() throws FailureException {
        assertRejected(ErrorReason.INVALID_REQUEST, beat("a", 0, "", null, null, ""));
        assertRejected(ErrorReason.INVALID_REQUEST, join("", "t"));
        assertRejected(ErrorReason.INVALID_REQUEST, joinStatic("a", "b x", "t"));
        assertRejected(ErrorReason.INVALID_NAME, join("a", "__groups"));
        assertRejected(ErrorReason.INVALID_PATTERN, beat("a", 0, "", new Subscription(List.of(), "("), null, ""));
        assertRejected(
                ErrorReason.UNSUPPORTED_ASSIGNOR, beat("a", 0, "", Subscription.ofTopics(List.of("t")), null, "best"));
        assertRejected(ErrorReason.INVALID_SESSION_TIMEOUT, joinWithTimeouts(5_999, 0));
        assertRejected(ErrorReason.INVALID_SESSION_TIMEOUT, joinWithTimeouts(1_800_001, 0));
        assertRejected(ErrorReason.INVALID_SESSION_TIMEOUT, joinWithTimeouts(6_000, 6_000));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, beat("a", 1, "", null, null, ""));
        coordinator.handle(join("a", "t"));
        assertRejected(
                ErrorReason.FENCED_MEMBER_EPOCH,
                beat("a", coordinator.member("a").epoch(), "", null, new TreeSet<>(List.of(key(9))), ""));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, coordinator.commit("", 0, 0, "t", 0, 1));
        assertEquals(ErrorReason.UNKNOWN_PARTITION, partitionError(commitWithMetadata(4, "")));
        assertEquals(ErrorReason.OFFSET_METADATA_TOO_LARGE, partitionError(commitWithMetadata(0, "x".repeat(4_097))));
        assertNull(partitionError(commitWithMetadata(0, "x".repeat(4_096))));
        assertRejected(ErrorReason.INVALID_GROUP_ID, new GroupRequest.Commit("", "", "", 0, 0, List.of()));
    }

    private static GroupRequest joinWithTimeouts(int sessionMs, int heartbeatMs) {
        return new GroupRequest.Heartbeat(
                GROUP,
                "x",
                0,
                "",
                Subscription.ofTopics(List.of("t")),
                null,
                0,
                sessionMs,
                heartbeatMs,
                0,
                "",
                "",
                "",
                false);
    }

    private GroupRequest.Commit commitWithMetadata(int partition, String metadata) {
        return new GroupRequest.Commit(
                GROUP,
                "a",
                "",
                coordinator.member("a").epoch(),
                0,
                List.of(new GroupRequest.Commit.Offset("t", null, partition, 1, -1, metadata)));
    }

    @Test
    void offsetsOfAGroupWithoutMembersExpireByTheLogsTime() throws FailureException {
        long retentionMs = GroupSettings.DEFAULT.offsetRetentionMs();
        coordinator.handle(coordinator.commit("", 0, 0, "t", 0, 5));
        long committedAt = coordinator.state.lastTimeMs();
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, committedAt + retentionMs - 1));
        assertEquals(5, offset(0));
        coordinator.nowMs += retentionMs / 2;
        coordinator.handle(coordinator.commit("", 0, 0, "t", 1, 6));
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, committedAt + retentionMs));
        assertNull(coordinator.group().offsets().get(key(0)));
        assertEquals(6, offset(1));
        coordinator.handle(join("a", "t"));
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, committedAt + 10 * retentionMs));
        assertEquals(6, offset(1), "offsets do not expire while the group has members");
        coordinator.handle(leave("a"));
        long emptyAt = coordinator.state.lastTimeMs();
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, emptyAt + retentionMs - 1));
        assertEquals(6, offset(1));
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, emptyAt + retentionMs));
        assertNull(coordinator.state.group(GROUP));
    }

    @Test
    void partitionsAndTopicsThatAppearLaterStartAtZero() throws FailureException {
        coordinator.handle(join("a", "t", "later"));
        coordinator.topics.with("t", 5).with("later", 1).with("other", 1);
        // The join precedes the topic check, and its subscription names a topic that is new only to the group.
        coordinator.handleAll(List.of(join("b", "other"), new GroupRequest.CheckTopics(GROUP)));
        assertEquals(
                Set.of(key(4), coordinator.partition("later", 0)),
                coordinator.group().offsets().keySet());
        assertEquals(0, offset(4));
    }

    @Test
    void partitionsAddedWhileTheGroupIsEmptyStartAtZeroIfItResumesFromOffsets() throws FailureException {
        coordinator.topics.with("uncommitted", 1);
        coordinator.handle(join("a", "t", "uncommitted"));
        assertNull(commit("a", 0, 1));
        coordinator.handle(leave("a"));
        coordinator.topics.with("t", 6).with("uncommitted", 2);
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        coordinator.handle(coordinator.commit("", 0, 0, "t", 5, 9));
        coordinator.handle(join("b", "t", "uncommitted"));
        assertEquals(keys(0, 4, 5), coordinator.group().offsets().keySet());
        assertEquals(0, offset(4));
        assertEquals(9, offset(5));
    }

    @Test
    void onlyOldOffsetsOfUnsubscribedTopicsExpireInAnActiveGroup() throws FailureException {
        long retentionMs = GroupSettings.DEFAULT.offsetRetentionMs();
        coordinator.topics.with("old", 1);
        coordinator.handle(coordinator.commit("", 0, 0, "t", 0, 5));
        coordinator.handle(coordinator.commit("", 0, 0, "old", 0, 5));
        long committedAt = coordinator.state.lastTimeMs();
        coordinator.handle(join("a", "t"));
        Set<UUID> both = Set.of(coordinator.topics.id("t"), coordinator.topics.id("old"));
        coordinator.handle(new GroupRequest.ExpireTopics(GROUP, both, committedAt + retentionMs - 1));
        assertEquals(2, coordinator.group().offsets().size());
        coordinator.handle(new GroupRequest.ExpireTopics(GROUP, both, committedAt + retentionMs));
        assertEquals(keys(0), coordinator.group().offsets().keySet());
    }

    @Test
    void offsetsOfSubscribedTopicsAreNotRemoved() throws FailureException {
        coordinator.topics.with("u", 1);
        coordinator.handle(join("a", "t"));
        assertNull(commit("a", 0, 1));
        GroupRequest remove = new GroupRequest.RemoveOffsets(GROUP, List.of(key(0)));
        assertEquals(ErrorReason.GROUP_SUBSCRIBED_TO_TOPIC, partitionError(remove));
        coordinator.handle(leave("a"));
        assertNull(partitionError(remove));
        assertTrue(coordinator.group().offsets().isEmpty());
    }

    @Test
    void repeatedCommitSequenceIsIgnoredButUnsequencedCommitsApply() throws FailureException {
        coordinator.handle(join("a", "t"));
        long epoch = coordinator.member("a").epoch();
        coordinator.handle(coordinator.commit("a", epoch, 1, "t", 0, 20));
        coordinator.handle(coordinator.commit("a", epoch, 1, "t", 0, 10));
        assertEquals(20, offset(0));
        assertNull(commit("a", 0, 30));
        assertEquals(30, offset(0));
    }

    @Test
    void rejectsOversizedCommits() {
        var offset = new GroupRequest.Commit.Offset("t", null, 0, 1, -1, "m".repeat(GroupSettings.MAX_METADATA_BYTES));
        assertRejected(
                ErrorReason.INVALID_REQUEST,
                new GroupRequest.Commit(GROUP, "", "", 0, 0, Collections.nCopies(10_001, offset)));
        assertRejected(
                ErrorReason.OFFSET_METADATA_TOO_LARGE,
                new GroupRequest.Commit(GROUP, "", "", 0, 0, Collections.nCopies(257, offset)));
    }

    @Test
    void resetsOffsetsOnlyInAnEmptyGroup() throws FailureException {
        coordinator.handle(join("a", "t"));
        var reset = new GroupRequest.SetOffsets(
                GROUP, new TreeMap<>(Map.of(key(0), new CommittedOffset(7, -1, "", 0, 0, 0))));
        assertRejected(ErrorReason.GROUP_NOT_EMPTY, reset);
        coordinator.handle(leave("a"));
        coordinator.handle(reset);
        assertEquals(7, offset(0));
    }

    @Test
    void subscriptionChangeTriggersRebalance() throws FailureException {
        coordinator.topics.with("u", 1);
        coordinator.handle(join("a", "t"));
        coordinator.handle(join("a", "t", "u"));
        assertTrue(coordinator.assigned("a").contains(coordinator.partition("u", 0)));
        var rebalance = Collections.max(coordinator.group().history(), Comparator.comparingLong(Rebalance::epoch));
        assertEquals(
                GroupEvent.Cause.SUBSCRIPTION_CHANGED,
                rebalance.events().getFirst().cause());
        assertEquals(1, rebalance.moved());
    }

    @Test
    void removingAMemberWithoutPartitionsAdvancesTheGroupEpoch() throws FailureException {
        coordinator.handle(join("a", "t"));
        coordinator.handle(join("idle", "missing"));
        long epoch = coordinator.group().epoch();
        coordinator.handle(leave("idle"));
        assertEquals(epoch + 1, coordinator.group().epoch());
    }

    private void assertRejected(ErrorReason reason, GroupRequest request) {
        FailureException error = assertThrows(FailureException.class, () -> coordinator.handle(request));
        assertEquals(reason, error.failure().reason(), error.getMessage());
    }

    private ErrorReason partitionError(GroupRequest request) throws FailureException {
        Failure failure = coordinator.handle(request).partFailures().getFirst();
        return failure == null ? null : failure.reason();
    }

    private ErrorReason commit(String member, int partition, long offset) throws FailureException {
        return partitionError(
                coordinator.commit(member, coordinator.member(member).epoch(), 0, "t", partition, offset));
    }

    private long offset(int partition) {
        return coordinator.group().offsets().get(key(partition)).offset();
    }

    private PartitionKey key(int partition) {
        return coordinator.partition("t", partition);
    }

    private SortedSet<PartitionKey> keys(int... partitions) {
        SortedSet<PartitionKey> keys = new TreeSet<>();
        for (int partition : partitions) {
            keys.add(key(partition));
        }
        return keys;
    }
}

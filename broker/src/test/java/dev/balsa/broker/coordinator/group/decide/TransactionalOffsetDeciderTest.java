package dev.balsa.broker.coordinator.group.decide;

import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.Commit;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TransactionalOffsetDeciderTest {
    private final TestCoordinator coordinator = new TestCoordinator(new FixedTopics().with("t", 2));
    private final PartitionKey first = coordinator.partition("t", 0);

    @Test
    void offsetsTakeEffectOnlyWithCommitMarker() throws FailureException {
        coordinator.handle(pending(1, plain(0, 5)));
        assertEquals(-1, committed(0));
        coordinator.handle(end(1, false));
        assertNull(coordinator.state.group(GROUP), "an aborted transaction creates no group");
        coordinator.handle(pending(2, plain(0, 6)));
        assertFalse(coordinator.handle(end(1, true)).writes(), "the marker of another transaction");
        coordinator.handle(end(2, true));
        assertEquals(6, committed(0));
        assertFalse(coordinator.handle(end(2, true)).writes(), "a duplicate marker");
        assertEquals(PendingOffsets.EMPTY, coordinator.state.pending());
    }

    @Test
    void delayedCommitDoesNotReplaceLaterOneOfItsTransaction() throws FailureException {
        coordinator.handle(pending(1, coordinator.commit("", 0, 2, "t", 0, 20)));
        coordinator.handle(pending(1, coordinator.commit("", 0, 1, "t", 0, 10)));
        coordinator.handle(end(1, true));
        assertEquals(20, committed(0));
    }

    @Test
    void onlyTheOwnerMayCommit() throws FailureException {
        coordinator.handle(TestCoordinator.join("a", "t"));
        long epoch = coordinator.member("a").epoch();
        coordinator.handle(coordinator.commit("a", epoch, 9, "t", 0, 1));
        // The producer's sequence is unrelated to the member's.
        coordinator.handle(pending(1, coordinator.commit("a", epoch, 1, "t", 0, 5)));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, pending(2, plain(0, 6)));
        assertRejected(ErrorReason.FENCED_MEMBER_EPOCH, pending(2, coordinator.commit("a", epoch + 1, 0, "t", 0, 6)));
        coordinator.handle(TestCoordinator.join("b", "t"));
        long joined = coordinator.member("b").epoch();
        assertRejected(ErrorReason.PARTITION_NOT_OWNED, pending(2, coordinator.commit("b", joined, 0, "t", 0, 6)));
        coordinator.handle(TestCoordinator.leave("a"));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, pending(2, coordinator.commit("a", epoch, 0, "t", 0, 6)));
        coordinator.handle(end(1, true));
        assertEquals(5, committed(0), "the member was the owner when it sent the offset");
    }

    @Test
    void oneInvalidOffsetRejectsAll() {
        List<Commit.Offset> offsets = new ArrayList<>(plain(0, 5).offsets());
        offsets.addAll(plain(2, 5).offsets());
        assertRejected(ErrorReason.UNKNOWN_PARTITION, pending(1, new Commit(GROUP, "", "", 0, 0, offsets)));
    }

    @Test
    void compareAndSetAdmitsOneOfTwoProcessors() throws FailureException {
        assertRejected(ErrorReason.OFFSET_MISMATCH, pending(1, replacing(0, 5)));
        coordinator.handle(pending(1, replacing(-1, 5)));
        coordinator.handle(pending(1, replacing(-1, 5)));
        assertRejected(ErrorReason.UNSTABLE_OFFSET, pending(2, replacing(-1, 7)));
        coordinator.handle(end(1, true));
        assertRejected(ErrorReason.OFFSET_MISMATCH, pending(2, replacing(-1, 7)));
        assertEquals(
                ErrorReason.OFFSET_MISMATCH,
                Objects.requireNonNull(coordinator
                                .handle(replacing(4, 7))
                                .partFailures()
                                .getFirst())
                        .reason());
        coordinator.handle(pending(2, replacing(5, 7)));
        coordinator.handle(end(2, true));
        assertEquals(7, committed(0));
    }

    @Test
    void pendingOffsetBlocksDeletionResetAndExpiry() throws FailureException {
        coordinator.handleAll(List.of(plain(0, 1), plain(1, 1), pending(1, plain(0, 5))));
        assertRejected(ErrorReason.UNSTABLE_OFFSET, new GroupRequest.RemoveGroup(GROUP));
        assertRejected(ErrorReason.UNSTABLE_OFFSET, new GroupRequest.RemoveOffsets(GROUP, List.of(first)));
        CommittedOffset start = new CommittedOffset(0, -1, "", 0, 0, 0);
        assertRejected(
                ErrorReason.UNSTABLE_OFFSET, new GroupRequest.SetOffsets(GROUP, new TreeMap<>(Map.of(first, start))));
        coordinator.handle(new GroupRequest.ExpireOffsets(GROUP, Long.MAX_VALUE));
        assertEquals(Set.of(first), coordinator.group().offsets().keySet());
        coordinator.handle(end(1, false));
        assertEquals(1, committed(0));
        coordinator.handle(new GroupRequest.RemoveGroup(GROUP));
    }

    @Test
    void pendingOffsetsPerPartitionAreBounded() throws FailureException {
        for (int number = 1; number <= TransactionalOffsetDecider.MAX_PENDING_PER_PARTITION; number++) {
            coordinator.handle(pending(number, plain(0, number)));
        }
        assertRejected(ErrorReason.UNSTABLE_OFFSET, pending(1_000, plain(0, 0)));
    }

    /** The model keeps every write. The fixture also compares the state with its checkpoints. */
    @Test
    void lastCommittedWriteWinsInAnyOrderOfMarkers() throws FailureException {
        record Write(long transaction, int partition, long offset) {}
        long seed = Long.getLong("seed", 1);
        System.out.println("-Dseed=" + seed);
        Random random = new Random(seed);
        List<Write> writes = new ArrayList<>();
        List<Long> open = new ArrayList<>(List.of(1L, 2L, 3L, 4L));
        Set<Long> committed = new HashSet<>(Set.of(0L));
        for (long step = 5; step < 1_000; step++) {
            int index = random.nextInt(open.size());
            int action = random.nextInt(10);
            if (action < 7) {
                Write write = new Write(action == 0 ? 0 : open.get(index), random.nextInt(2), step);
                Commit commit = plain(write.partition(), step);
                coordinator.handle(action == 0 ? commit : pending(write.transaction(), commit));
                writes.add(write);
            } else {
                long ended = open.set(index, step);
                coordinator.handle(end(ended, action > 7 && committed.add(ended)));
            }
            long[] expected = {-1, -1};
            writes.stream()
                    .filter(write -> committed.contains(write.transaction()))
                    .forEach(write -> expected[write.partition()] = write.offset());
            assertEquals(List.of(expected[0], expected[1]), List.of(committed(0), committed(1)), "seed " + seed);
            assertEquals(TestState.content(coordinator.state), TestState.content(coordinator.follower), "seed " + seed);
        }
        coordinator.handleAll(open.stream().map(number -> end(number, false)).toList());
        assertEquals(PendingOffsets.EMPTY, coordinator.state.pending(), "seed " + seed);
    }

    private Commit plain(int partition, long offset) {
        return coordinator.commit("", 0, 0, "t", partition, offset);
    }

    private static Commit replacing(long expected, long offset) {
        var entry = new Commit.Offset("t", null, 0, offset, -1, "", OptionalLong.of(expected));
        return new Commit(GROUP, "", "", 0, 0, List.of(entry));
    }

    private static GroupRequest pending(long number, Commit commit) {
        return new GroupRequest.CommitInTransaction(new TransactionKey(7, number), commit);
    }

    private static GroupRequest end(long number, boolean isCommitted) {
        return new GroupRequest.EndTransaction(new TransactionKey(7, number), isCommitted);
    }

    private long committed(int partition) {
        CommittedOffset offset =
                coordinator.state.groupOrNew(GROUP, 0).offsets().get(coordinator.partition("t", partition));
        return offset == null ? -1 : offset.offset();
    }

    private void assertRejected(ErrorReason reason, GroupRequest request) {
        assertEquals(
                reason,
                assertThrows(FailureException.class, () -> coordinator.handle(request))
                        .failure()
                        .reason());
    }
}

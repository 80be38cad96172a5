package dev.balsa.broker.coordinator.group.decide;

import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.FailureException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** Committed offsets of a partition that a forced recovery has truncated. */
class RecoveredOffsetsTest {
    private final FixedTopics topics = new FixedTopics().with("t", 2);
    private final TestCoordinator coordinator = new TestCoordinator(topics);

    @Test
    void onlyLaterRecoveriesLimitAnOffset() throws FailureException {
        coordinator.handle(commit(50, -1));
        topics.truncate(100, 60);
        assertEquals(50, committed());
        topics.truncate(200, 20);
        topics.truncate(300, 30);
        assertEquals(20, committed());

        coordinator.handle(commit(50, -1));
        assertEquals(50, committed());
        topics.truncate(400, 40);
        assertEquals(40, committed());
    }

    @Test
    void importAfterItsRestoreChangesNothing() throws FailureException {
        coordinator.handle(commit(50, -1));
        var late = new GroupRequest.ImportOffsets(
                TestCoordinator.GROUP,
                coordinator.state.group(TestCoordinator.GROUP).offsets());
        coordinator.handle(commit(60, -1));
        Assertions.assertThrows(FailureException.class, () -> coordinator.handle(late));
        assertEquals(60, committed());
    }

    @Test
    void lateCommitOfALostRecordIsLimited() throws FailureException {
        topics.truncate(100, 20);
        coordinator.handle(commit(50, 99));
        assertEquals(20, committed());
        coordinator.handle(commit(50, 100));
        assertEquals(50, committed());
    }

    @Test
    void offsetOfATransactionDatesFromItsCommitRequest() throws FailureException {
        var spanning = new TransactionKey(1, 1);
        coordinator.handle(new GroupRequest.CommitInTransaction(spanning, commit(50, -1)));
        topics.truncate(100, 20);
        coordinator.handle(new GroupRequest.EndTransaction(spanning, true));
        assertEquals(20, committed());

        var later = new TransactionKey(1, 2);
        coordinator.handle(new GroupRequest.CommitInTransaction(later, commit(30, -1)));
        coordinator.handle(new GroupRequest.EndTransaction(later, true));
        assertEquals(30, committed());
    }

    @Test
    void offsetOfAPartitionWhoseCreationWasLostIsRemoved() throws FailureException {
        coordinator.handle(commit(50, -1));
        topics.with("t", 1);
        coordinator.handle(new GroupRequest.CheckTopics(GROUP));
        assertTrue(coordinator.group().offsets().isEmpty());
    }

    private GroupRequest.Commit commit(long offset, int leaderEpoch) {
        var position = new GroupRequest.Commit.Offset("t", topics.id("t"), 1, offset, leaderEpoch, "");
        return new GroupRequest.Commit(GROUP, "", "", 0, 0, List.of(position));
    }

    /** Reads the follower, whose state has passed through the codec. */
    private long committed() {
        return Objects.requireNonNull(
                        topics.committed(coordinator.follower.group(GROUP), coordinator.partition("t", 1)))
                .offset();
    }
}

package dev.balsa.broker.coordinator.group.decide;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupsQuotaTest {
    private static final int LIMIT_BYTES = 1 << 20;
    private static final int METADATA_BYTES = 4_000;

    private final TestCoordinator coordinator = new TestCoordinator(new FixedTopics().with("orders", 1));

    private GroupRequest.Commit commit(int group, long offset) {
        var entry = new GroupRequest.Commit.Offset("orders", null, 0, offset, -1, "m".repeat(METADATA_BYTES));
        return new GroupRequest.Commit("group-" + group, "", "", 0, 0, List.of(entry));
    }

    private void fill() {
        coordinator.quota = new GroupsQuota(LIMIT_BYTES);
        FailureException full = assertThrows(FailureException.class, () -> {
            for (int group = 0; group < 1.2 * LIMIT_BYTES / METADATA_BYTES; group++) {
                coordinator.handle(commit(group, 1));
            }
        });
        assertEquals(ErrorReason.GROUP_FULL, full.failure().reason());
        assertTrue(coordinator.state.groups().size() > 0.8 * LIMIT_BYTES / METADATA_BYTES);
    }

    @Test
    void fullCoordinatorAcceptsOnlyWhatDoesNotEnlargeIt() throws FailureException {
        fill();
        assertThrows(FailureException.class, () -> coordinator.handle(TestCoordinator.join("m", "orders")));
        assertTrue(coordinator.handle(commit(0, 2)).writes());
    }

    @Test
    void fullCoordinatorAcceptsFewPendingOffsetsOfExistingGroups() throws FailureException {
        fill();
        assertThrows(FailureException.class, () -> coordinator.handle(inTransaction(1, commit(-1, 1))));
        coordinator.handle(inTransaction(1, commit(0, 2)));
        coordinator.handle(inTransaction(2, commit(0, 3)));
        assertThrows(FailureException.class, () -> coordinator.handle(inTransaction(3, commit(0, 4))));
        assertTrue(coordinator
                .handle(new GroupRequest.EndTransaction(new TransactionKey(7, 1), true))
                .writes());
    }

    @Test
    void pendingOffsetsCountTowardTheLimit() {
        coordinator.quota = new GroupsQuota(LIMIT_BYTES);
        FailureException full = assertThrows(FailureException.class, () -> {
            for (int group = 0; group < 1.2 * LIMIT_BYTES / METADATA_BYTES; group++) {
                coordinator.handle(inTransaction(1, commit(group, 1)));
            }
        });
        assertEquals(ErrorReason.GROUP_FULL, full.failure().reason());
    }

    private static GroupRequest inTransaction(long number, GroupRequest.Commit commit) {
        return new GroupRequest.CommitInTransaction(new TransactionKey(7, number), commit);
    }

    @Test
    void newLeaderMeasuresWhatItInherits() {
        fill();
        coordinator.quota = new GroupsQuota(LIMIT_BYTES);
        assertThrows(FailureException.class, () -> coordinator.handle(commit(-1, 1)));
    }

    @Test
    void deletingGroupsMakesRoom() throws FailureException {
        fill();
        for (int group = 0; group < 50; group++) {
            coordinator.handle(new GroupRequest.RemoveGroup("group-" + group));
        }
        coordinator.nowMs += 1_000;
        assertTrue(coordinator.handle(TestCoordinator.join("m", "orders")).writes());
    }
}

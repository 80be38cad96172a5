package dev.balsa.broker.coordinator.group.decide;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Holding;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.testing.Copy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class GroupsQuotaTest {
    private static final int LIMIT_BYTES = 1 << 20;
    private static final int METADATA_BYTES = 4_000;
    private static final GroupSettings SMALL = Copy.of(GroupSettings.DEFAULT)
            .with(GroupSettings::maxStateBytes, LIMIT_BYTES)
            .with(GroupSettings::maxStoredBytes, LIMIT_BYTES)
            .build();

    private final TestCoordinator coordinator = new TestCoordinator(new FixedTopics().with("orders", 1));

    private GroupRequest.Commit commit(int group, long offset) {
        var entry = new GroupRequest.Commit.Offset("orders", null, 0, offset, -1, "m".repeat(METADATA_BYTES));
        return new GroupRequest.Commit("group-" + group, "", "", 0, 0, List.of(entry));
    }

    private void fill() {
        coordinator.lead(SMALL);
        FailureException full = assertThrows(FailureException.class, () -> {
            for (int group = 0; group < 1.2 * LIMIT_BYTES / METADATA_BYTES; group++) {
                coordinator.handle(commit(group, 1));
            }
        });
        assertEquals(ErrorReason.GROUP_FULL, full.failure().reason());
        assertTrue(coordinator.state.groups().sizes().count() > 0.8 * LIMIT_BYTES / METADATA_BYTES);
    }

    @Test
    void fullCoordinatorAcceptsOnlyWhatDoesNotEnlargeIt() throws FailureException {
        fill();
        assertThrows(FailureException.class, () -> coordinator.handle(TestCoordinator.join("m", "orders")));
        assertTrue(coordinator.handle(commit(0, 2)).writes());
    }

    @Test
    void fullCoordinatorAcceptsPendingOffsetsOfExistingGroups() throws FailureException {
        fill();
        assertThrows(FailureException.class, () -> coordinator.handle(inTransaction(1, commit(-1, 1))));
        coordinator.handle(inTransaction(1, commit(0, 2)));
        coordinator.handle(inTransaction(2, commit(0, 3)));

        assertTrue(coordinator
                .handle(new GroupRequest.EndTransaction(new TransactionKey(7, 1), true))
                .writes());
    }

    private int joinUntilFull(String principal) {
        int[] joined = {0};
        FailureException full = assertThrows(FailureException.class, () -> {
            for (; joined[0] < 1_000; joined[0]++) {
                coordinator.handle(
                        Copy.of(TestCoordinator.join("m", "orders"))
                                .with(GroupRequest.Heartbeat::group, principal.substring(5) + joined[0])
                                .build(),
                        principal);
            }
        });
        assertEquals("group-memory", full.failure().metadata().get("limit"));
        return joined[0];
    }

    @Test
    void principalLeavesRoomForTheGroupsOfOthers() {
        coordinator.lead(Copy.of(GroupSettings.DEFAULT)
                .with(GroupSettings::maxStateBytes, LIMIT_BYTES / 4)
                .build());
        int greedy = joinUntilFull("User:greedy");
        assertTrue(coordinator.quota.usedBytes() < LIMIT_BYTES / 4);
        int other = joinUntilFull("User:other");
        assertTrue(other > greedy / 10, other + " beside " + greedy);
    }

    @Test
    void shortHeapDelaysNewGroupsAndSparesExistingOnes() throws FailureException {
        coordinator.handle(commit(0, 1));
        BooleanSupplier isShort = () -> true;
        coordinator.lead(
                Copy.of(SMALL).with(GroupSettings::isHeapShort, isShort).build());
        FailureException delayed = assertThrows(FailureException.class, () -> coordinator.handle(commit(1, 1)));
        assertEquals(ErrorReason.THROTTLED, delayed.failure().reason());
        assertTrue(coordinator.handle(commit(0, 2)).writes());
    }

    @Test
    void groupsAreLoadedOnlyAsFastAsTheyAreEvicted() throws FailureException {
        for (int group = 0; group < 70; group++) {
            coordinator.handle(commit(group, 1));
        }
        // The follower has just evicted all groups.
        coordinator.state = coordinator.follower;
        coordinator.lead(Copy.of(SMALL)
                .with(GroupSettings::maxStateBytes, 50_000)
                .with(GroupSettings::cacheBytes, 0)
                .build());
        DecisionRound round =
                new DecisionRound(SMALL, coordinator.quota, coordinator.state, coordinator.topics, coordinator.nowMs);
        var stranger = Copy.of(TestCoordinator.beat("m", 5, "", null, null, ""))
                .with(GroupRequest.Heartbeat::group, "group-0")
                .build();
        assertThrows(FailureException.class, () -> round.add(stranger));
        assertEquals(0, round.state().groups().sizes().idleBytes());

        FailureException delayed = assertThrows(FailureException.class, () -> {
            for (int group = 0; group < 15; group++) {
                round.add(commit(group, 2));
            }
        });
        assertEquals(ErrorReason.THROTTLED, delayed.failure().reason());
    }

    @Test
    void pendingOffsetsCountTowardTheLimit() {
        coordinator.lead(SMALL);
        FailureException full = assertThrows(FailureException.class, () -> {
            for (int group = 0; group < 1.2 * LIMIT_BYTES / METADATA_BYTES; group++) {
                coordinator.handle(inTransaction(1, commit(group, 1)));
            }
        });
        assertEquals("group-memory", full.failure().metadata().get("limit"));
    }

    @Test
    void fullHeapAcceptsFewPendingOffsetsAndRecoversWhenMembersLeave() throws FailureException {
        coordinator.handle(commit(0, 1));
        coordinator.lead(
                Copy.of(SMALL).with(GroupSettings::maxStateBytes, 20_000).build());
        List<String> members = new ArrayList<>();
        FailureException full = assertThrows(FailureException.class, () -> {
            while (members.size() < 100) {
                coordinator.handle(TestCoordinator.join("m" + members.size(), "orders"));
                members.add("m" + members.size());
            }
        });
        assertEquals("group-memory", full.failure().metadata().get("limit"));
        assertTrue(coordinator.quota.usedBytes() >= 20_000);
        coordinator.handle(coordinator.confirm("m0"));
        coordinator.handle(inTransaction(1, commit(0, 2)));
        coordinator.handle(inTransaction(2, commit(0, 3)));
        assertThrows(FailureException.class, () -> coordinator.handle(inTransaction(3, commit(0, 4))));

        coordinator.handleAll(members.stream().map(TestCoordinator::leave).toList());
        coordinator.nowMs += 5_000;
        coordinator.quota.refresh(coordinator.state, coordinator.nowMs);
        assertTrue(coordinator.quota.usedBytes() < 16_000);
        assertTrue(coordinator.handle(TestCoordinator.join("again", "orders")).writes());
    }

    @Test
    void abandonedGroupsDoNotLockOutAnEstablishedOne() throws FailureException {
        coordinator.handle(TestCoordinator.join("first", "orders"));
        coordinator.handle(TestCoordinator.leave("first"));
        fill();
        assertTrue(coordinator.handle(TestCoordinator.join("second", "orders")).writes());
    }

    private static GroupRequest inTransaction(long number, GroupRequest.Commit commit) {
        return new GroupRequest.CommitInTransaction(new TransactionKey(7, number), commit);
    }

    @Test
    void newLeaderMeasuresWhatItInherits() {
        fill();
        coordinator.lead(SMALL);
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

    private static GroupRequest join(String group, String memberId) {
        return Copy.of(TestCoordinator.join(memberId, "orders"))
                .with(GroupRequest.Heartbeat::group, group)
                .build();
    }

    private void fillShare(String principal, IntFunction<GroupRequest> request) {
        FailureException full = assertThrows(FailureException.class, () -> {
            for (int i = 0; i < 1_000; i++) {
                coordinator.handle(request.apply(i), principal);
            }
        });
        assertTrue(full.failure().message().contains(principal + " would exceed its fair share"), full::getMessage);
    }

    private void lead() {
        coordinator.lead(Copy.of(GroupSettings.DEFAULT)
                .with(GroupSettings::maxStateBytes, LIMIT_BYTES / 4)
                .build());
    }

    @Test
    void membersCountToTheirOwnPrincipalInTheGroupOfAnother() throws FailureException {
        lead();
        coordinator.handle(join("shared", "first"), "User:other");
        fillShare("User:greedy", i -> join("shared", "m" + i));
        assertEquals("User:greedy", coordinator.quota.largestInMemory().holder());
        coordinator.handle(join("shared", "second"), "User:other");
    }

    @Test
    void pendingOffsetsCountToTheirPrincipal() throws FailureException {
        lead();
        fillShare("User:greedy", i -> inTransaction(1, commit(i, 1)));
        coordinator.handle(join("other", "m"), "User:other");
    }

    @Test
    void failoversDoNotGiveASilentPrincipalTheRestOfTheHeap() throws FailureException {
        for (int term = 0; term < 4; term++) {
            lead();
            String prefix = term + "-";
            fillShare("User:greedy", i -> join(prefix + i, "m"));
        }
        assertTrue(coordinator.quota.usedBytes() < 0.9 * LIMIT_BYTES / 4);
        coordinator.handle(join("other", "m"), "User:other");
    }

    @Test
    void floodOfUnsavedGroupsDelaysOnlyItsPrincipal() throws FailureException {
        coordinator.lead(Copy.of(SMALL)
                .with(GroupSettings::maxStateBytes, 200_000)
                .with(GroupSettings::cacheBytes, 0)
                .build());
        fillShare("User:greedy", i -> commit(i, 1));
        coordinator.handle(commit(-1, 1), "User:other");
    }

    @Test
    void existingGroupsThatGrowBeyondTheLimitDoNotKeepOutAnotherPrincipal() throws FailureException {
        coordinator.lead(Copy.of(GroupSettings.DEFAULT)
                .with(GroupSettings::maxStoredBytes, 50_000)
                .build());
        var small = List.of(new GroupRequest.Commit.Offset("orders", null, 0, 1, -1, ""));
        fillShare("User:greedy", i -> new GroupRequest.Commit("group-" + i, "", "", 0, 0, small));
        fillShare("User:greedy", i -> commit(i, 2));
        assertTrue(coordinator.state.groups().sizes().bytes() > 50_000);
        coordinator.handle(new GroupRequest.Commit("other", "", "", 0, 0, small), "User:other");
    }

    @Test
    void groupsThatAnAdministratorDeletesAreReleasedFromTheirCreator() throws FailureException {
        coordinator.lead(SMALL);
        for (int group = 0; group < 20; group++) {
            coordinator.handle(commit(group, 1), "User:greedy");
        }
        long bytes = coordinator.state.groups().sizes().bytes();
        for (int i = 0; i < 200; i++) {
            coordinator.handle(commit(-1, 1), "User:other");
            coordinator.handle(new GroupRequest.RemoveGroup("group--1"));
        }
        assertLargestStored(bytes);
    }

    @Test
    void deletingAnInheritedGroupRelievesNoPrincipal() throws FailureException {
        coordinator.handle(commit(0, 1), "User:greedy");
        coordinator.lead(SMALL);
        coordinator.handle(commit(1, 1), "User:greedy");
        coordinator.handle(new GroupRequest.RemoveGroup("group-0"), "User:greedy");
        assertLargestStored(coordinator.state.groups().sizes().bytes());
    }

    @Test
    void groupThatATransactionCreatesCountsToItsProducer() throws FailureException {
        coordinator.handle(inTransaction(1, commit(0, 1)), "User:greedy");
        coordinator.handle(new GroupRequest.EndTransaction(new TransactionKey(7, 1), true));
        assertLargestStored(coordinator.state.groups().sizes().bytes());
    }

    @Test
    void roundThatTheLogRejectsCountsToNoHolder() throws FailureException {
        coordinator.handle(commit(0, 1), "User:greedy");
        var lost = new DecisionRound(SMALL, coordinator.quota, coordinator.state, coordinator.topics, 2_000);
        lost.add(commit(1, 1), "User:other");
        lost.add(commit(2, 1), "User:other");
        lost.finish();
        coordinator.handle(commit(0, 2), "User:greedy");
        assertLargestStored(coordinator.state.groups().sizes().bytes());
    }

    private void assertLargestStored(long bytes) {
        assertEquals(new Holding("User:greedy", bytes, false), coordinator.quota.largestStored(coordinator.state));
    }
}

package dev.balsa.broker.coordinator.group.decide;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecoveredMembersTest {
    private static final int GROUPS = 1_500;

    private final TestCoordinator coordinator = new TestCoordinator(new FixedTopics().with("a", 1));

    @Test
    void noRequestIsDecidedUntilAllEarlierMembersAreRemoved() throws FailureException {
        coordinator.handleAll(
                IntStream.range(0, GROUPS).mapToObj(RecoveredMembersTest::join).toList());
        coordinator.topics.fenceDirectory();

        DecisionRound first = new DecisionRound(
                GroupSettings.DEFAULT, coordinator.quota, coordinator.state, coordinator.topics, coordinator.nowMs);
        assertTrue(assertThrows(FailureException.class, () -> first.add(join(0)))
                .failure()
                .reason()
                .isRetriable());
        coordinator.applyRound(first);
        assertTrue(members() > 0 && members() < GROUPS, "one entry removes only some of the members");

        coordinator.handle(join(0));
        coordinator.handle(join(1));
        assertEquals(2, members(), "members that have joined since the recovery stay");
    }

    @Test
    void oldGroupSkipsTheLostEpochsToo() throws FailureException {
        long oldEpoch = 1_000_000;
        coordinator.state =
                new GroupsState(GroupsState.EMPTY.groups(), PendingOffsets.EMPTY, oldEpoch, 0, MetadataVersion.NONE);
        coordinator.follower = coordinator.state;
        coordinator.handle(TestCoordinator.join("member", "a"));
        coordinator.topics.fenceDirectory();

        coordinator.handle(TestCoordinator.join("member", "a"));

        assertTrue(coordinator.member("member").epoch() > oldEpoch + MemberDecider.RECOVERY_EPOCH_GAP);
    }

    private int members() {
        return coordinator.follower.groups().resident().stream()
                .mapToInt(group -> group.members().size())
                .sum();
    }

    private static GroupRequest.Heartbeat join(int group) {
        Subscription subscription = Subscription.ofTopics(List.of("a"));
        return new GroupRequest.Heartbeat(
                "g" + group, "member", 0, "", subscription, null, 0, 0, 0, 0, "", "client", "host", false);
    }
}

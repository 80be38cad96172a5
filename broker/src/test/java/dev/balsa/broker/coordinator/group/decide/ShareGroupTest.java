package dev.balsa.broker.coordinator.group.decide;

import static dev.balsa.broker.coordinator.group.decide.TestCoordinator.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ShareGroupTest {
    private static final String OWNER = "User:owner";

    private final FixedTopics topics = new FixedTopics().with("jobs", 3);
    private final TestCoordinator coordinator = new TestCoordinator(topics);

    @Test
    void everyMemberAndPartitionIsServedEvenlyWithoutRevocations() throws FailureException {
        long seed = Long.getLong("share.seed", 1);
        System.out.println("Seed " + seed);
        var random = new SplittableRandom(seed);
        coordinator.handle(join("first", "jobs"));
        for (int step = 0; step < 500; step++) {
            String id = "m" + random.nextInt(16);
            if (step % 25 == 24) {
                topics.with("mails", step / 25 + 1);
                coordinator.handle(new GroupRequest.CheckTopics(GROUP));
            } else if (coordinator.group().member(id) != null && random.nextBoolean()) {
                coordinator.handle(new GroupRequest.ShareLeave(GROUP, id, OWNER));
            } else {
                coordinator.handle(random.nextBoolean() ? join(id, "mails") : join(id, "jobs", "mails"));
            }
            topics.all().forEach(this::assertBalanced);
            assertTrue(coordinator.group().isReconciled());
            assertEquals(Map.of(), coordinator.group().offsets());
            assertEquals(coordinator.group(), coordinator.follower.group(GROUP));
        }
    }

    private void assertBalanced(TopicCatalog.Topic topic) {
        int[] byPartition = new int[topic.partitions()];
        List<Integer> byMember = new ArrayList<>();
        for (Member member : coordinator.group().members().values()) {
            var own = member.assigned().keySet().stream()
                    .filter(key -> key.topicId().equals(topic.id()))
                    .toList();
            own.forEach(key -> byPartition[key.partition()]++);
            if (member.profile().subscription().topics().contains(topic.name())) {
                byMember.add(own.size());
            } else {
                assertEquals(List.of(), own);
            }
        }
        if (!byMember.isEmpty()) {
            for (List<Integer> counts :
                    List.of(byMember, Arrays.stream(byPartition).boxed().toList())) {
                assertTrue(Collections.min(counts) >= Math.max(1, Collections.max(counts) - 1), counts::toString);
            }
        }
    }

    @Test
    void furtherMembersMoveNoPartitions() throws FailureException {
        coordinator.handleAll(List.of(join("a", "jobs"), join("b", "jobs"), join("c", "jobs")));
        for (int count = 0; count < 8; count++) {
            var before = coordinator.group().members();
            coordinator.handle(join("m" + count, "jobs"));
            assertEquals(before, coordinator.group().members().minus("m" + count));
        }
    }

    @Test
    void groupGoesWithItsLastMemberWhoseEpochStaysFenced() throws FailureException {
        coordinator.handle(join("a", "jobs"));
        var late =
                GroupRequest.Heartbeat.share(GROUP, "a", coordinator.member("a").epoch(), null, 1, 1, "", "", OWNER);
        coordinator.handle(new GroupRequest.Expire(GROUP, "a", GroupEvent.Cause.SESSION_EXPIRED, new TreeMap<>(), ""));
        assertNull(coordinator.state.group(GROUP));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, late);
        coordinator.handle(join("a", "jobs"));
        assertRejected(ErrorReason.FENCED_MEMBER_EPOCH, late);
        coordinator.handleAll(List.of(new GroupRequest.ShareLeave(GROUP, "a", OWNER), join("b", "jobs")));
        assertEquals(3, coordinator.assigned("b").size());
    }

    @Test
    void onlyItsPrincipalActsAsAMember() throws FailureException {
        coordinator.handle(join("a", "jobs"));
        long epoch = coordinator.member("a").epoch();
        for (long presented : List.of(0L, epoch)) {
            assertRejected(
                    ErrorReason.GROUP_AUTHORIZATION_FAILED,
                    GroupRequest.Heartbeat.share(
                            GROUP,
                            "a",
                            presented,
                            Subscription.ofTopics(List.of("other")),
                            45_000,
                            5_000,
                            "",
                            "",
                            "User:other"));
        }
        assertRejected(ErrorReason.GROUP_AUTHORIZATION_FAILED, new GroupRequest.ShareLeave(GROUP, "a", "User:other"));
        assertRejected(ErrorReason.UNKNOWN_MEMBER, new GroupRequest.RemoveMember(GROUP, "a", "", ""));
        coordinator.handle(GroupRequest.Heartbeat.share(GROUP, "a", epoch, null, 45_000, 5_000, "", "", OWNER));
        assertEquals(3, coordinator.assigned("a").size());
    }

    @Test
    void nameBelongsToOneType() throws FailureException {
        assertRejected(
                ErrorReason.UNSUPPORTED_ASSIGNOR,
                TestCoordinator.beat("c", 0, "", Subscription.NONE, null, MemberProfile.SHARE_ASSIGNOR));
        coordinator.handle(join("a", "jobs"));
        assertRejected(ErrorReason.INCONSISTENT_GROUP_PROTOCOL, TestCoordinator.join("c", "jobs"));
        assertRejected(
                ErrorReason.UNKNOWN_GROUP,
                coordinator.commit("a", coordinator.member("a").epoch(), 0, "jobs", 0, 1));
        coordinator.handle(new GroupRequest.ShareLeave(GROUP, "a", OWNER));
        coordinator.handle(coordinator.commit("", 0, 0, "jobs", 0, 1));
        assertRejected(ErrorReason.INCONSISTENT_GROUP_PROTOCOL, join("a", "jobs"));
    }

    private void assertRejected(ErrorReason reason, GroupRequest request) {
        assertEquals(
                reason,
                assertThrows(FailureException.class, () -> coordinator.handle(request))
                        .failure()
                        .reason());
    }

    private static GroupRequest join(String id, String... names) {
        return GroupRequest.Heartbeat.share(
                GROUP, id, 0, Subscription.ofTopics(List.of(names)), 45_000, 5_000, "", "", OWNER);
    }
}

package dev.balsa.broker.coordinator.group.decide;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.host.StoredGroups;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Invariants checked after every step of the model test. */
final class GroupInvariants {
    private GroupInvariants() {}

    static void check(@Nullable Group before, TestCoordinator coordinator, String context) {
        Group after = coordinator.state.group(TestCoordinator.GROUP);
        if (after != null) {
            eachPartitionHasOneOwnerAndOneTarget(after, context);
            targetCoversAllPartitions(after, context);
            if (before != null) {
                assertTrue(after.epoch() >= before.epoch(), context + ": the group epoch decreased");
                unmovedPartitionsAreUntouched(before, after, context);
            }
        }
        assertEquals(
                TestState.content(coordinator.state),
                TestState.content(coordinator.follower),
                context + ": the follower differs");
        assertEquals(
                TestState.content(coordinator.state),
                TestState.content(reloaded(coordinator.state)),
                context + ": the state does not survive a round trip through rows");
    }

    private static void eachPartitionHasOneOwnerAndOneTarget(Group group, String context) {
        Map<PartitionKey, String> owners = new TreeMap<>();
        Map<PartitionKey, String> targets = new TreeMap<>();
        for (Member member : group.members().values()) {
            for (PartitionKey partition : member.assigned().keySet()) {
                assertNull(owners.put(partition, member.id()), context + ": two owners of " + partition);
                assertNull(targets.put(partition, member.id()), context + ": two targets of " + partition);
            }
            for (PartitionKey partition : member.revoking().keySet()) {
                assertNull(owners.put(partition, member.id()), context + ": two owners of " + partition);
            }
            for (PartitionKey partition : member.awaited()) {
                assertNull(targets.put(partition, member.id()), context + ": two targets of " + partition);
            }
        }
        for (Map.Entry<String, Member> entry : group.members().entrySet()) {
            for (PartitionKey partition : entry.getValue().awaited()) {
                assertTrue(owners.containsKey(partition), context + ": free but not assigned: " + partition);
            }
        }
    }

    private static void targetCoversAllPartitions(Group group, String context) {
        int targets = 0;
        for (Map.Entry<String, Member> entry : group.members().entrySet()) {
            targets += entry.getValue().target().size();
        }
        int expected = group.members().isEmpty()
                ? 0
                : group.topics().values().stream().mapToInt(Integer::intValue).sum();
        assertEquals(expected, targets, context + ": partitions missing from the target assignment");
    }

    /** A partition that does not move keeps its assignment epoch and is never revoked. */
    private static void unmovedPartitionsAreUntouched(Group before, Group after, String context) {
        for (Member now : after.members().values()) {
            Member then = before.member(now.id());
            if (then == null) {
                continue;
            }
            assertTrue(now.epoch() >= then.epoch(), context + ": a member epoch decreased");
            now.assigned().forEach((partition, since) -> {
                Long sinceThen = then.assigned().get(partition);
                assertTrue(
                        sinceThen == null || sinceThen.equals(since), context + ": an unmoved partition was touched");
            });
            then.assigned().forEach((partition, since) -> {
                boolean isTarget = now.target().contains(partition);
                assertTrue(!isTarget || now.assigned().containsKey(partition), context + ": revoked without a reason");
            });
            if (!now.assigned().equals(then.assigned())) {
                assertTrue(now.epoch() > then.epoch(), context + ": a change without a new epoch");
            }
        }
    }

    static GroupsState reloaded(GroupsState state) {
        MemoryStateStore memory = new MemoryStateStore();
        RaftGroupId id = new RaftGroupId(1);
        try {
            new StoredGroups(memory, TestState.snapshots(), id, TestState.CACHE_BYTES).save(new Checkpoint<>(1, state));
            return new StoredGroups(memory, TestState.snapshots(), id, TestState.CACHE_BYTES).load();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

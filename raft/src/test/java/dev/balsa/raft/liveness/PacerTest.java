package dev.balsa.raft.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PacerTest {
    private static final int WINDOW = 32;
    private static final int SHARE = WINDOW / 8;

    private final PeerLiveness loop = new PeerLiveness(/* endpoint= */ 1, WINDOW, (_, _) -> {});
    private final Pacer pacer = loop.pacer();
    private long groups;

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"IMMEDIATE", "WRITERS", "TRANSFER"})
    void everyPriorityGetsItsShareAndNoMoreOfAFullWindow(Priority priority) {
        List<GroupLiveness> writers = enqueue(200, Priority.WRITERS);
        List<GroupLiveness> others = enqueue(200, priority);

        pacer.onTick(1);
        pacer.onTick(2);

        assertEquals(3 * WINDOW, holders(writers).size());
        assertEquals(SHARE, holders(others).size());

        holders(others).forEach(pacer::end);
        pacer.onTick(3);

        assertEquals(SHARE, holders(others).size());
    }

    @Test
    void transfersGetTheirShareWhileOthersWait() {
        enqueue(200, Priority.WRITERS);
        pacer.onTick(1);

        assertEquals(SHARE, beginTransfers(1));
    }

    @Test
    void noGroupOvertakesThoseOfItsPriority() {
        enqueue(1, Priority.NORMAL);

        assertFalse(pacer.tryBegin(group(), Priority.NORMAL, 0));
        assertTrue(pacer.tryBegin(group(), Priority.RETRY, 0));
    }

    @Test
    void expiredPermitsHalveTheWindowDownToAnEighth() {
        List<Long> windows =
                Stream.of(1, 11, 21, 31, 41).map(this::beginTransfers).toList();

        assertEquals(List.of(32L, 16L, 8L, 4L, 4L), windows);
    }

    @Test
    void onlyPermitsThatWereUsedWidenTheWindow() {
        assertEquals(WINDOW, beginTransfers(1));
        List<GroupLiveness> waiting = enqueue(WINDOW / 2, Priority.NORMAL);
        pacer.onTick(11);

        waiting.subList(0, 3).forEach(pacer::end);
        waiting.forEach(pacer::cancel);

        assertEquals(WINDOW / 2 + 3, beginTransfers(12));
    }

    @Test
    void secondPermitOfAGroupReplacesItsFirst() {
        enqueue(200, Priority.WRITERS);
        List<GroupLiveness> repeating = enqueue(1, Priority.NORMAL);
        pacer.onTick(1);
        pacer.enqueue(repeating.getFirst(), Priority.NORMAL);
        pacer.onTick(2);
        pacer.end(repeating.getFirst());

        List<GroupLiveness> later = enqueue(200, Priority.NORMAL);
        pacer.onTick(3);

        assertEquals(SHARE, holders(later).size());
    }

    private long beginTransfers(int tick) {
        pacer.onTick(tick);
        long begun = 0;
        while (begun <= WINDOW && pacer.tryBegin(group(), Priority.TRANSFER, tick)) {
            begun++;
        }
        return begun;
    }

    private List<GroupLiveness> enqueue(int count, Priority priority) {
        List<GroupLiveness> added = Stream.generate(this::group).limit(count).toList();
        added.forEach(group -> pacer.enqueue(group, priority));
        return added;
    }

    private GroupLiveness group() {
        ReplicaId self = new ReplicaId(1, new UUID(1, 1));
        return new GroupLiveness(
                loop, new RaftGroupId(++groups), self, RaftSettings.DEFAULT.livenessTimeouts(), () -> {}, _ -> {});
    }

    private static List<GroupLiveness> holders(List<GroupLiveness> candidates) {
        return candidates.stream().filter(group -> group.hasPermit).toList();
    }
}

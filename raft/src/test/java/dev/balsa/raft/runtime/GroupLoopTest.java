package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A loop without groups, as its driver sees it. */
class GroupLoopTest {
    private static final long TICK = HostSettings.DEFAULT.tickNanos();

    private int wakeUps;
    private final GroupLoop loop = new GroupLoop(
            HostSettings.DEFAULT,
            new HostDependencies(
                    new MemoryLogStore(),
                    new NoTransport(),
                    () -> 0,
                    _ -> new Random(1),
                    Runnable::run,
                    _ -> {},
                    CatchUpThrottle.NONE),
            /* endpoint= */ 1,
            () -> wakeUps++);

    private static final class NoTransport implements PeerTransport {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {}

        @Override
        public void close() {}
    }

    @Test
    void everyEventWakesTheDriver() {
        loop.execute(() -> {});
        loop.onMessages(List.of(), () -> {});
        loop.onConnectionRefused(2);
        new JournalWriteQueue(loop, new MemoryLogStore()).onDurable(1);
        assertEquals(4, wakeUps);
        assertFalse(loop.iterate(0), "no work is left");
    }

    @Test
    void idleLoopDefersItsTicks() {
        assertEquals(5 * TICK, loop.wakeUpNanos());
    }

    @Test
    void rejectedTaskUsesNoMemory() {
        int limit = (int) HostSettings.DEFAULT.mailboxBytes();
        assertFalse(loop.offer(limit + 1, () -> {}));
        assertTrue(loop.offer(limit, () -> {}));
    }

    @Test
    void controlEventsDoNotStarveTheMailbox() {
        List<String> order = new ArrayList<>();
        ReplicaId replica = new ReplicaId(1, new UUID(1, 1));
        var ack = new GroupMessage(new RaftGroupId(1), replica, replica, new RaftMessage.WakeAck(1));
        loop.execute(() -> order.add("task"));
        for (int i = 0; i < 100; i++) {
            loop.onMessages(List.of(ack), () -> order.add("control"));
        }
        assertTrue(loop.iterate(0));
        assertEquals(64, order.indexOf("task"));
    }
}

package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.message.RaftMessage;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the event and time limits of one iteration. */
class IterationBoundsTest {
    private static final int EVENTS = 1_000;

    private final AtomicInteger processed = new AtomicInteger();
    private long nowNanos = 1_000 * TestCluster.MS;
    private long nanosPerClockRead;
    private final MultiRaftHost host = MultiRaftHost.stepped(
            HostSettings.DEFAULT,
            new HostDependencies(
                    new MemoryLogStore(),
                    new NoPeers(),
                    () -> nowNanos += nanosPerClockRead,
                    group -> new Random(group.value()),
                    Runnable::run,
                    cause -> {},
                    CatchUpThrottle.NONE));

    private static final class NoPeers implements PeerTransport {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {
            throw new AssertionError("unexpected send");
        }

        @Override
        public void close() {}
    }

    private void fillMailbox() {
        for (int i = 0; i < EVENTS; i++) {
            host.onMessages(List.of(), processed::incrementAndGet);
        }
    }

    @Test
    void stopsAtEventLimit() {
        fillMailbox();
        assertTrue(host.iterate(nowNanos), "there is more");
        assertEquals(HostSettings.DEFAULT.maxIterationEvents(), processed.get());
    }

    /** Simulates slow ticks or CPU starvation before the mailbox is drained. */
    @Test
    void timeLimitCountsFromFirstEvent() {
        fillMailbox();
        long beganNanos = nowNanos;
        nowNanos += 10 * GroupLoop.MAX_ITERATION_NANOS;
        host.iterate(beganNanos);
        assertEquals(HostSettings.DEFAULT.maxIterationEvents(), processed.get());
    }

    @Test
    void checksTheTimeAfterAFrameOfManyMessages() {
        assertOneFramePerIteration(100, List.of());
    }

    @Test
    void checksTheTimeAfterAFrameOfManyEntries() {
        assertOneFramePerIteration(
                1,
                LongStream.rangeClosed(1, 100)
                        .mapToObj(index -> new Entry(index, 1, EntryKind.DATA, new byte[1], null))
                        .toList());
    }

    private void assertOneFramePerIteration(int messages, List<Entry> entries) {
        ReplicaId replica = new ReplicaId(1, new UUID(1, 1));
        GroupMessage message = new GroupMessage(
                new RaftGroupId(1), replica, replica, new RaftMessage.AppendEntries(1, 1, 0, 0, 0, entries));
        for (int i = 0; i < 10; i++) {
            host.onMessages(Collections.nCopies(messages, message), processed::incrementAndGet);
        }
        nanosPerClockRead = 2 * GroupLoop.MAX_ITERATION_NANOS;
        assertTrue(host.iterate(nowNanos), "there is more");
        assertEquals(1, processed.get());
    }

    @Test
    void stopsAtTimeLimit() {
        fillMailbox();
        nanosPerClockRead = 2 * GroupLoop.MAX_ITERATION_NANOS;
        assertTrue(host.iterate(nowNanos), "there is more");
        int first = processed.get();
        assertTrue(first > 1 && first < HostSettings.DEFAULT.maxIterationEvents(), () -> first + " events");
        host.iterate(nowNanos);
        assertEquals(2 * first, processed.get());
    }
}

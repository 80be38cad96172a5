package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FrameQueueTest {
    private static final ReplicaId REPLICA = new ReplicaId(2, new UUID(2, 2));

    private final LeadershipTable leaderships = new LeadershipTable(1, 100_000);
    private final TransportCounters counters = new TransportCounters();
    private final SharedPayloads payloads = new SharedPayloads(counters);
    private final Follower one = new Follower();
    private final Follower two = new Follower();

    private final class Follower {
        final MemorySocket socket = new MemorySocket();
        final QueueCapacity capacity = new QueueCapacity(32 << 20, new QueuedLargeEntries());
        final FrameQueue queue = new FrameQueue(leaderships, 1, REPLICA.incarnation(), capacity, payloads);

        void add(List<GroupMessage> messages) {
            messages.forEach(message -> assertTrue(capacity.tryReserve(QueueCapacity.chargedBytes(message))));
            queue.add(messages);
        }

        void write(long bytes) {
            socket.limitBytes = socket.written.size() + bytes;
            queue.writeTo(socket);
        }

        List<Frame> frames() throws MalformedFrameException {
            var decoder = new FrameDecoder(REPLICA, 64 << 20, new Semaphore(1), false);
            decoder.establish(REPLICA);
            ByteBuf in = Unpooled.wrappedBuffer(socket.written.toByteArray());
            List<Frame> frames = new ArrayList<>();
            for (Frame frame = decoder.next(in); frame != null; frame = decoder.next(in)) {
                frames.add(frame);
            }
            return frames;
        }

        void assertReceived(List<GroupMessage> sent) throws MalformedFrameException {
            assertEquals(
                    sent.stream().map(FrameDecoderTest::comparable).toList(),
                    frames().stream()
                            .map(frame -> FrameDecoderTest.comparable(((Frame.Message) frame).message()))
                            .toList());
        }
    }

    @AfterEach
    void everythingIsReleased() {
        for (Follower follower : List.of(one, two)) {
            assertEquals(0, follower.socket.liveBytes());
            assertTrue(follower.capacity.tryReserve(follower.capacity.maxBytes()));
            assertFalse(follower.capacity.tryReserve(1));
        }
    }

    private static GroupMessage message(RaftMessage message) {
        return new GroupMessage(new RaftGroupId(1), REPLICA, REPLICA, message);
    }

    private static GroupMessage append(int... sizes) {
        List<Entry> entries = IntStream.of(sizes)
                .mapToObj(bytes -> RandomMessages.data(bytes, 1, bytes))
                .toList();
        return message(new RaftMessage.AppendEntries(1, 1, 0, 0, 0, entries));
    }

    @Test
    void theHeartbeatsOfManyGroupsShareABuffer() {
        one.add(Collections.nCopies(1_000, message(new RaftMessage.Heartbeat(1, 2, 3))));
        one.write(1 << 20);
        assertTrue(one.queue.isEmpty());
        assertEquals(1, one.socket.allocated.size());
        assertEquals(33_000, one.socket.written.size());
    }

    @Test
    void aPayloadIsCopiedOnceForAllFollowers() throws Exception {
        List<GroupMessage> sent = List.of(append(100, 10_000, 100), append(1 << 20));
        one.add(sent);
        two.add(sent);
        one.write(2 << 20);
        two.write(2 << 20);
        one.assertReceived(sent);
        two.assertReceived(sent);
        assertEquals(1, two.socket.allocated.size(), "only the small frames");
        assertTrue(counters.snapshot().sharedBytes() > (1 << 20) + 10_000);
    }

    @Test
    void aStalledFollowerHoldsLittleDirectMemory() throws Exception {
        List<GroupMessage> sent = List.of(append(7 << 20), append(1 << 20));
        one.add(sent);
        two.add(sent);
        two.write(1);
        assertTrue(two.socket.written.size() < 2 * SharedPayloads.PART_BYTES);
        one.write(9 << 20);
        assertTrue(one.socket.liveBytes() <= SharedPayloads.MAX_KEPT_BYTES);
        two.write(9 << 20);
        one.assertReceived(sent);
        two.assertReceived(sent);
    }

    @Test
    void followersAdvanceAndFailIndependently() throws Exception {
        long seed = Long.getLong("seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        List<GroupMessage> sent = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            switch (random.nextInt(5)) {
                case 0 -> {
                    sent.add(append(random.nextInt(8_000), random.nextInt(600_000), random.nextInt(8_000)));
                    one.add(List.of(sent.getLast()));
                    two.add(List.of(sent.getLast()));
                }
                case 1, 2 -> one.write(random.nextInt(300_000));
                case 3 -> two.write(random.nextInt(100_000));
                default -> two.queue.clear();
            }
        }
        two.queue.clear();
        one.write(Integer.MAX_VALUE);
        one.assertReceived(sent);
    }

    @Test
    void announcesOnlyLeadershipsThatStillHold() throws Exception {
        leaderships.observe(new RaftGroupId(1), 3, 1);
        leaderships.observe(new RaftGroupId(2), 3, 1);
        one.queue.announce(List.of(new RaftGroupId(1), new RaftGroupId(2)));
        leaderships.observe(new RaftGroupId(2), 4, 2);
        one.write(1_000);
        assertEquals(
                List.of(new RaftGroupId(1)),
                one.frames().stream()
                        .map(frame -> ((Frame.Announcement) frame).group())
                        .toList());
        assertTrue(one.queue.isEmpty());
    }

    @Test
    void announcementsDelayNoHeartbeat() throws Exception {
        for (int id = 0; id < 10_000; id++) {
            leaderships.observe(new RaftGroupId(id), 3, 1);
        }
        one.queue.announce(leaderships.ownLeaderships().keySet());
        one.add(List.of(message(new RaftMessage.Heartbeat(1, 2, 3))));
        one.write(1);
        assertInstanceOf(Frame.Message.class, one.frames().getFirst());
        assertFalse(one.queue.isEmpty());
        one.write(1 << 20);
        assertEquals(10_001, one.frames().size());
    }
}

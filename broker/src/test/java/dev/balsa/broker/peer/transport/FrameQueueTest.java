package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FrameQueueTest {
    private static final ReplicaId REPLICA = new ReplicaId(2, new UUID(2, 2));
    private static final TransportSettings SETTINGS = TransportSettings.DEFAULT;

    private final LeadershipTable leaderships = new LeadershipTable(1, 100_000);
    private final FrameQueue queue = new FrameQueue(SETTINGS, leaderships, 1, 64 << 20, new QueuedLargeEntries());

    private void add(int count, RaftMessage message) {
        List<GroupMessage> batch = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            batch.add(new GroupMessage(new RaftGroupId(i), REPLICA, REPLICA, message));
        }
        assertTrue(queue.tryReserve(count * MessageMapper.maxEncodedBytes(message)));
        queue.add(batch);
    }

    private static RaftMessage append(int bytes) {
        return new RaftMessage.AppendEntries(1, 1, 0, 0, 0, List.of(RandomMessages.data(1, 1, bytes)));
    }

    @Test
    void theHeartbeatsOfAllGroupsAreOneFrame() {
        add(1_000, new RaftMessage.Heartbeat(1, 2, 3));
        add(1_000, new RaftMessage.HeartbeatResponse(1, 2, 3));
        PeerFrame frame = queue.next();
        assertTrue(queue.isEmpty());
        assertEquals(1, frame.getHeartbeatsCount());
        assertTrue(frame.getSerializedSize() < 12_000, () -> frame.getSerializedSize() + " bytes");
    }

    @Test
    void splitsFramesAtTargetSize() {
        add(100, append(10_000));
        int frames = 0;
        while (!queue.isEmpty()) {
            PeerFrame frame = queue.next();
            assertTrue(frame.getSerializedSize() < SETTINGS.frameTargetBytes() + 11_000);
            frames++;
        }
        assertEquals(4, frames);
    }

    @Test
    void splitsFramesOfManySmallEntries() {
        add(FrameQueue.FRAME_TARGET_ENTRIES + 1, append(100));
        assertEquals(FrameQueue.FRAME_TARGET_ENTRIES, queue.next().getMessagesCount());
        assertEquals(1, queue.next().getMessagesCount());
    }

    @Test
    void largeMessageGetsItsOwnFrame() {
        add(1, append(100));
        add(1, append(5 << 20));
        add(1, append(100));
        assertEquals(1, queue.next().getMessagesCount());
        assertEquals(1, queue.next().getMessagesCount());
        assertEquals(1, queue.next().getMessagesCount());
        assertTrue(queue.isEmpty());
    }

    @Test
    void releasesCapacityOnSendAndClear() {
        FrameQueue small = new FrameQueue(SETTINGS, leaderships, 1, 1_000, new QueuedLargeEntries());
        RaftMessage message = new RaftMessage.Heartbeat(1, 2, 3);
        long size = MessageMapper.maxEncodedBytes(message);
        for (int i = 0; i < 100; i++) {
            assertTrue(small.tryReserve(size));
            small.add(List.of(new GroupMessage(new RaftGroupId(1), REPLICA, REPLICA, message)));
            if (i % 2 == 0) {
                small.next();
            } else {
                assertEquals(1, small.clear());
            }
        }
        assertFalse(small.tryReserve(1_001));
        assertTrue(small.tryReserve(1_000));
        assertFalse(small.tryReserve(1));
    }

    @Test
    void onlyLeadershipsThatStillHoldAreAnnouncemented() {
        leaderships.observe(new RaftGroupId(1), 3, 1);
        leaderships.observe(new RaftGroupId(2), 3, 1);
        queue.announce(List.of(new RaftGroupId(1), new RaftGroupId(2)));
        leaderships.observe(new RaftGroupId(2), 4, 2);
        PeerFrame frame = queue.next();
        assertEquals(1, frame.getAnnouncementsCount());
        assertEquals(1, frame.getAnnouncements(0).getGroupId());
        assertTrue(queue.isEmpty());
    }

    @Test
    void announcementsAreBoundedForEachFrame() {
        for (int id = 0; id < 10_000; id++) {
            leaderships.observe(new RaftGroupId(id), 3, 1);
        }
        queue.announce(leaderships.ownLeaderships().keySet());
        int announcements = 0;
        int frames = 0;
        while (!queue.isEmpty()) {
            announcements += queue.next().getAnnouncementsCount();
            frames++;
        }
        assertEquals(10_000, announcements);
        assertEquals(3, frames);
    }
}

package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.proto.internal.v1.LeadershipClaim;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Queues one connection's outbound messages and batches them into frames. Any thread may reserve capacity before adding
 * messages; all other access is confined to the connection's serial tasks.
 */
final class FrameQueue {
    private static final int MAX_CLAIMS_PER_FRAME = 4096;

    private final TransportSettings settings;
    private final LeadershipTable leaderships;
    private final int selfId;
    private final long maxBytes;
    private final AtomicLong reservedBytes = new AtomicLong();
    private final ArrayDeque<GroupMessage> messages = new ArrayDeque<>();
    private final SortedSet<RaftGroupId> claims = new TreeSet<>();

    FrameQueue(TransportSettings settings, LeadershipTable leaderships, int selfId, long maxBytes) {
        this.settings = settings;
        this.leaderships = leaderships;
        this.selfId = selfId;
        this.maxBytes = maxBytes;
    }

    /** Reserves capacity, or returns false if the queue is full. Thread-safe. */
    boolean tryReserve(long bytes) {
        if (reservedBytes.addAndGet(bytes) <= maxBytes) {
            return true;
        }
        reservedBytes.addAndGet(-bytes);
        return false;
    }

    /** Releases reserved capacity. Thread-safe. */
    void release(long bytes) {
        reservedBytes.addAndGet(-bytes);
    }

    void add(List<GroupMessage> batch) {
        messages.addAll(batch);
    }

    void claim(Collection<RaftGroupId> groups) {
        claims.addAll(groups);
    }

    boolean isEmpty() {
        return messages.isEmpty() && claims.isEmpty();
    }

    /** @return the number of dropped messages */
    int clear() {
        int count = messages.size();
        messages.forEach(message -> release(MessageMapper.maxEncodedBytes(message.message())));
        messages.clear();
        claims.clear();
        return count;
    }

    /** Dequeues one frame, with at least one message if any is queued. */
    PeerFrame next() {
        PeerFrame.Builder frame = PeerFrame.newBuilder();
        HeartbeatMapper heartbeats = new HeartbeatMapper(frame);
        long bytes = 0;
        while (!messages.isEmpty() && bytes < settings.frameTargetBytes()) {
            GroupMessage message = messages.getFirst();
            long size = MessageMapper.maxEncodedBytes(message.message());
            if (bytes > 0 && bytes + size > settings.frameMaxBytes()) {
                break;
            }
            messages.removeFirst();
            if (!heartbeats.add(message)) {
                frame.addMessages(MessageMapper.toWire(message));
            }
            release(size);
            bytes += size;
        }
        Iterator<RaftGroupId> waiting = claims.iterator();
        while (waiting.hasNext() && frame.getClaimsCount() < MAX_CLAIMS_PER_FRAME) {
            addClaim(frame, waiting.next());
            waiting.remove();
        }
        return frame.build();
    }

    /** Reads the current leadership, so that a claim is skipped if leadership was lost while it was queued. */
    private void addClaim(PeerFrame.Builder frame, RaftGroupId group) {
        Leadership leadership = leaderships.leadership(group);
        if (leadership != null && leadership.brokerId() == selfId) {
            frame.addClaims(LeadershipClaim.newBuilder()
                    .setGroupId(group.value())
                    .setTerm(leadership.term())
                    .build());
        }
    }
}

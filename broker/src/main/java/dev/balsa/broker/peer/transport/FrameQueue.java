package dev.balsa.broker.peer.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.replication.leadership.ElectionCauses;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.proto.internal.v1.EntryPart;
import dev.balsa.proto.internal.v1.LeadershipAnnouncement;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Queues one connection's outbound messages and batches them into frames. Any thread may reserve capacity before adding
 * messages; all other access is confined to the connection's serial tasks.
 */
final class FrameQueue {
    private static final int MAX_ANNOUNCEMENTS_PER_FRAME = 4096;

    /** The receiver's event loop handles no ping during a frame, and small entries cost as much time as large ones. */
    static final int FRAME_TARGET_ENTRIES = 128;

    /** The default queue holds two large entries, whatever their size, and has room for others beside them. */
    private static final int MAX_CHARGED_BYTES = 12 << 20;

    private final TransportSettings settings;
    private final LeadershipTable leaderships;
    private final int selfId;
    private final long maxBytes;
    private final QueuedLargeEntries largeEntries;
    private final AtomicInteger reservedLargeEntries = new AtomicInteger();
    private final AtomicLong reservedBytes = new AtomicLong();
    private final ArrayDeque<GroupMessage> messages = new ArrayDeque<>();
    private final SortedSet<RaftGroupId> announcements = new TreeSet<>();
    /** How much of the first message's large entry has been sent. */
    private int sentEntryBytes;

    FrameQueue(
            TransportSettings settings,
            LeadershipTable leaderships,
            int selfId,
            long maxBytes,
            QueuedLargeEntries largeEntries) {
        this.settings = settings;
        this.leaderships = leaderships;
        this.selfId = selfId;
        this.maxBytes = maxBytes;
        this.largeEntries = largeEntries;
    }

    /** The capacity that a message takes. */
    static long chargedBytes(GroupMessage message) {
        return Math.min(MAX_CHARGED_BYTES, MessageMapper.maxEncodedBytes(message.message()));
    }

    /** Returns the message's first entry if it travels in parts. Raft's size limits put such an entry first. */
    static @Nullable Entry largeEntry(GroupMessage message) {
        return message.message() instanceof RaftMessage.AppendEntries append
                        && !append.entries().isEmpty()
                        && append.entries().getFirst().sizeBytes() > Entry.MAX_REGULAR_BYTES
                ? append.entries().getFirst()
                : null;
    }

    /** Reserves capacity, or returns false if the queue is full. Thread-safe. */
    boolean tryReserve(long bytes) {
        if (reservedBytes.addAndGet(bytes) <= maxBytes) {
            return true;
        }
        reservedBytes.addAndGet(-bytes);
        return false;
    }

    /** Reserves capacity for one message with a large entry, also in the broker's limit. Thread-safe. */
    boolean tryReserve(long bytes, Entry large) {
        if (!tryReserve(bytes)) {
            return false;
        }
        if (!largeEntries.tryAdd(large, reservedLargeEntries.get() == 0)) {
            reservedBytes.addAndGet(-bytes);
            return false;
        }
        reservedLargeEntries.incrementAndGet();
        return true;
    }

    private void release(GroupMessage message) {
        reservedBytes.addAndGet(-chargedBytes(message));
        Entry large = largeEntry(message);
        if (large != null) {
            reservedLargeEntries.decrementAndGet();
            largeEntries.remove(large);
        }
    }

    void add(List<GroupMessage> batch) {
        messages.addAll(batch);
    }

    void announce(Collection<RaftGroupId> groups) {
        announcements.addAll(groups);
    }

    boolean isEmpty() {
        return messages.isEmpty() && announcements.isEmpty();
    }

    /** @return the number of dropped messages */
    int clear() {
        int count = messages.size();
        messages.forEach(this::release);
        sentEntryBytes = 0;
        messages.clear();
        announcements.clear();
        return count;
    }

    /** Dequeues one frame, with at least one message or a part of one if any is queued. */
    PeerFrame next() {
        PeerFrame.Builder frame = PeerFrame.newBuilder();
        HeartbeatMapper heartbeats = new HeartbeatMapper(frame);
        long bytes = 0;
        int entryCount = 0;
        while (!messages.isEmpty() && bytes < settings.frameTargetBytes() && entryCount < FRAME_TARGET_ENTRIES) {
            GroupMessage message = messages.getFirst();
            long size = MessageMapper.maxEncodedBytes(message.message());
            if (bytes > 0 && bytes + size > settings.frameMaxBytes()) {
                break;
            }
            Entry large = largeEntry(message);
            if (large != null && sentEntryBytes < large.sizeBytes()) {
                return frame.setEntryPart(nextPart(large)).build();
            }
            messages.removeFirst();
            if (large != null) {
                sentEntryBytes = 0;
                var wire = MessageMapper.toWire(message);
                List<ByteString> entries = wire.getAppendRequest().getEntriesList();
                frame.addMessages(wire.toBuilder()
                        .setAppendRequest(wire.getAppendRequest().toBuilder()
                                .clearEntries()
                                .addAllEntries(entries.subList(1, entries.size()))));
            } else if (!heartbeats.add(message)) {
                frame.addMessages(MessageMapper.toWire(message));
            }
            release(message);
            bytes += size;
            entryCount += message.entryCount();
        }
        Iterator<RaftGroupId> waiting = announcements.iterator();
        while (waiting.hasNext() && frame.getAnnouncementsCount() < MAX_ANNOUNCEMENTS_PER_FRAME) {
            addAnnouncement(frame, waiting.next());
            waiting.remove();
        }
        return frame.build();
    }

    private EntryPart.Builder nextPart(Entry entry) {
        int partBytes = Math.min(settings.frameTargetBytes(), entry.sizeBytes() - sentEntryBytes);
        ByteString data = UnsafeByteOperations.unsafeWrap(entry.frame(), sentEntryBytes, partBytes);
        sentEntryBytes += partBytes;
        return EntryPart.newBuilder().setEntryBytes(entry.sizeBytes()).setData(data);
    }

    /** Reads the current leadership, so that an announcement is skipped if leadership was lost while it was queued. */
    private void addAnnouncement(PeerFrame.Builder frame, RaftGroupId group) {
        Leadership leadership = leaderships.leadership(group);
        if (leadership != null && leadership.brokerId() == selfId) {
            frame.addAnnouncements(LeadershipAnnouncement.newBuilder()
                    .setGroupId(group.value())
                    .setTerm(leadership.term())
                    .setEnded(leadership.hasEnded())
                    .setCause(ElectionCauses.encode(leadership.reason()))
                    .addAllOutOfSync(leadership.outOfSync())
                    .build());
        }
    }
}

package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Holds one connection's outbound messages, and encodes them only as fast as the socket takes them. Confined to the
 * socket's thread.
 */
final class FrameQueue {
    /** Sizes a buffer, and need not be exact. */
    private static final int TYPICAL_FRAME_BYTES = 64;

    private final LeadershipTable leaderships;
    private final int selfId;
    private final UUID peer;
    private final QueueCapacity capacity;
    private final SharedPayloads payloads;
    private final ArrayDeque<GroupMessage> messages = new ArrayDeque<>();
    private final TreeSet<RaftGroupId> announcements = new TreeSet<>();

    /** The size of the queued messages without their shared payloads, as an upper bound. */
    private long unsharedBytes;

    // How much of the first message has been written.
    private boolean isStarted;
    private int entryIndex;
    private int entryOffset;

    /** @param peer the incarnation at the other end of the connection */
    FrameQueue(LeadershipTable leaderships, int selfId, UUID peer, QueueCapacity capacity, SharedPayloads payloads) {
        this.leaderships = leaderships;
        this.selfId = selfId;
        this.peer = peer;
        this.capacity = capacity;
        this.payloads = payloads;
    }

    /** Adds messages for which capacity is reserved. */
    void add(List<GroupMessage> batch) {
        for (GroupMessage message : batch) {
            messages.add(message);
            unsharedBytes += unsharedBytes(message);
            for (Entry entry : entries(message)) {
                if (SharedPayloads.isShared(entry)) {
                    payloads.expect(entry);
                }
            }
        }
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
        while (!messages.isEmpty()) {
            List<Entry> entries = entries(messages.getFirst());
            for (; entryIndex < entries.size(); entryIndex++) {
                if (SharedPayloads.isShared(entries.get(entryIndex))) {
                    payloads.abandon(entries.get(entryIndex), entryOffset);
                }
                entryOffset = 0;
            }
            removeFirst();
        }
        announcements.clear();
        return count;
    }

    /** Writes until the queue is empty or the socket is full, without flushing. Returns the number of bytes. */
    long writeTo(PeerSocket socket) {
        FrameOutput out = new FrameOutput(socket, unsharedBytes + (long) TYPICAL_FRAME_BYTES * announcements.size());
        try (out) {
            // Announcements alternate with messages, so that neither can starve the other.
            while (!isEmpty() && socket.isWritable()) {
                if (!messages.isEmpty()) {
                    writeNext(out, socket.allocator());
                }
                if (!isStarted && !announcements.isEmpty()) {
                    writeAnnouncement(out, announcements.removeFirst());
                }
            }
        }
        return out.writtenBytes();
    }

    /** Writes the first message's own frame, or one of its entries, or a part of one. */
    private void writeNext(FrameOutput out, ByteBufAllocator allocator) {
        GroupMessage message = messages.getFirst();
        List<Entry> entries = entries(message);
        if (isStarted) {
            writeEntry(out, entries.get(entryIndex), allocator);
        } else {
            MessageCodec.write(out.reserve(MessageCodec.maxFrameBytes(message.message())), message, peer);
            isStarted = true;
        }
        if (entryIndex == entries.size()) {
            removeFirst();
        }
    }

    private void writeEntry(FrameOutput out, Entry entry, ByteBufAllocator allocator) {
        if (!SharedPayloads.isShared(entry)) {
            writeHeader(out.reserve(FrameType.HEADER_BYTES + entry.sizeBytes()), entry)
                    .writeBytes(entry.frame());
            entryIndex++;
            return;
        }
        if (entryOffset == 0) {
            writeHeader(out.reserve(FrameType.HEADER_BYTES), entry);
        }
        ByteBuf part = payloads.take(entry, entryOffset, allocator);
        entryOffset += part.readableBytes();
        if (entryOffset == entry.sizeBytes()) {
            entryOffset = 0;
            entryIndex++;
        }
        out.writePayload(part);
    }

    private static ByteBuf writeHeader(ByteBuf out, Entry entry) {
        return out.writeInt(entry.sizeBytes()).writeByte(FrameType.ENTRY.code());
    }

    /** Reads the current leadership, so that an announcement is skipped if leadership was lost while it was queued. */
    private void writeAnnouncement(FrameOutput out, RaftGroupId group) {
        Leadership leadership = leaderships.leadership(group);
        if (leadership != null && leadership.brokerId() == selfId) {
            var announcement = new Frame.Announcement(group, leadership);
            FrameCodec.write(out.reserve(FrameCodec.maxBytes(announcement)), announcement);
        }
    }

    private void removeFirst() {
        GroupMessage message = messages.removeFirst();
        unsharedBytes -= unsharedBytes(message);
        capacity.release(message);
        isStarted = false;
        entryIndex = 0;
    }

    private static long unsharedBytes(GroupMessage message) {
        long bytes = MessageCodec.maxFrameBytes(message.message());
        for (Entry entry : entries(message)) {
            bytes += FrameType.HEADER_BYTES + (SharedPayloads.isShared(entry) ? 0 : entry.sizeBytes());
        }
        return bytes;
    }

    private static List<Entry> entries(GroupMessage message) {
        return message.message() instanceof RaftMessage.AppendEntries append ? append.entries() : List.of();
    }
}

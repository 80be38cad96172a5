package dev.balsa.broker.peer.transport;

import dev.balsa.raft.log.Entry;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets the connections of one event loop share the copy of an entry in direct memory, from which their sockets read.
 * An entry is copied in parts, when the first connection is ready to write them. A part is kept until the last
 * connection that has queued it has taken it. Confined to the loop's thread.
 */
final class SharedPayloads {
    /** A smaller entry is cheaper to copy for each connection than to keep in a buffer of its own. */
    static final int MIN_ENTRY_BYTES = 4 << 10;

    static final int PART_BYTES = 256 << 10;

    /** A follower that is further behind the others gets copies of its own. */
    static final int MAX_KEPT_BYTES = 4 << 20;

    /** Entries are equal only if they have the same array. */
    private record Part(Entry entry, int offset) {}

    private static final class Slot {
        int connections;

        @Nullable
        ByteBuf copy;
    }

    private final Map<Part, Slot> slots = new HashMap<>();
    private final TransportCounters counters;
    private int keptBytes;

    SharedPayloads(TransportCounters counters) {
        this.counters = counters;
    }

    static boolean isShared(Entry entry) {
        return entry.sizeBytes() >= MIN_ENTRY_BYTES;
    }

    /** Notes that a connection will take or abandon each part of the entry. */
    void expect(Entry entry) {
        for (int offset = 0; offset < entry.sizeBytes(); offset += PART_BYTES) {
            slots.computeIfAbsent(new Part(entry, offset), _ -> new Slot()).connections++;
        }
    }

    /** Returns the part that starts at the offset, which the caller must release. */
    ByteBuf take(Entry entry, int offset, ByteBufAllocator allocator) {
        Part part = new Part(entry, offset);
        Slot slot = Objects.requireNonNull(slots.get(part));
        int length = Math.min(PART_BYTES, entry.sizeBytes() - offset);
        ByteBuf copy = slot.copy;
        ByteBuf taken;
        if (copy != null) {
            counters.sharedBytes.add(length);
            taken = copy.retainedSlice();
        } else {
            // The exact capacity keeps the TLS handler from coalescing other writes into this shared buffer.
            taken = allocator.ioBuffer(length, length).writeBytes(entry.frame(), offset, length);
            if (slot.connections > 1 && keptBytes + length <= MAX_KEPT_BYTES) {
                keptBytes += length;
                slot.copy = taken.retainedSlice();
            }
        }
        leave(part, slot);
        return taken;
    }

    /** Gives up the parts from the offset on. */
    void abandon(Entry entry, int fromOffset) {
        for (int offset = fromOffset; offset < entry.sizeBytes(); offset += PART_BYTES) {
            Part part = new Part(entry, offset);
            leave(part, Objects.requireNonNull(slots.get(part)));
        }
    }

    private void leave(Part part, Slot slot) {
        if (--slot.connections == 0) {
            slots.remove(part);
            ByteBuf copy = slot.copy;
            if (copy != null) {
                keptBytes -= copy.readableBytes();
                copy.release();
            }
        }
    }
}

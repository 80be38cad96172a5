package dev.balsa.broker.peer.transport;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Copies the entries of one AppendEntries from the socket's buffers straight into their final arrays, and verifies
 * them, so that corrupt ones never reach Raft. Not thread-safe.
 */
final class EntryAssembler {
    /** A large entry takes up to a sixteenth of the heap, and every peer may send one at the same moment. */
    static final int MAX_LARGE_ENTRIES = 4;

    private final GroupMessage request;
    private final int count;
    private final Semaphore largeEntries;
    private final List<Entry> entries = new ArrayList<>();
    private int finished;
    private long bytesLeft;
    private int permits;
    private boolean isDropping;

    /** The current entry; only its header, until that has confirmed the length. */
    private byte @Nullable [] frame;

    private int filledBytes;

    /**
     * @param request an AppendEntries without its entries
     * @param maxBytes the limit for all entries together
     * @param largeEntries if a large entry gets no permit, the request is dropped, and Raft sends it again
     */
    EntryAssembler(GroupMessage request, int count, int maxBytes, Semaphore largeEntries)
            throws MalformedFrameException {
        if (count < 0 || count > maxBytes / EntryFrame.HEADER_BYTES) {
            throw new MalformedFrameException("a request cannot have " + count + " entries");
        }
        this.request = request;
        this.count = count;
        this.bytesLeft = maxBytes;
        this.largeEntries = largeEntries;
    }

    /** Reads as much of an entry as has arrived, and returns whether that was the rest of it. */
    boolean read(ByteBuf in, int length) throws MalformedFrameException {
        if (length < EntryFrame.HEADER_BYTES || length > bytesLeft) {
            throw new MalformedFrameException("a request has no room for an entry of " + length + " bytes");
        }
        try {
            while (filledBytes < length && in.isReadable()) {
                fill(in, length);
            }
            if (filledBytes < length) {
                return false;
            }
            if (frame != null) {
                entries.add(EntryFrame.ofFrame(frame));
            }
        } catch (CorruptEntryException e) {
            throw new MalformedFrameException("entry " + finished + " of a request is corrupt", e);
        }
        frame = null;
        filledBytes = 0;
        bytesLeft -= length;
        finished++;
        return true;
    }

    boolean isComplete() {
        return finished == count;
    }

    /** Returns the complete request, or null if it is dropped. */
    @Nullable
    GroupMessage finish() {
        close();
        if (isDropping || !(request.message() instanceof RaftMessage.AppendEntries head)) {
            return null;
        }
        var append = new RaftMessage.AppendEntries(
                head.term(), head.session(), head.prevIndex(), head.prevTerm(), head.commitIndex(), entries);
        return new GroupMessage(request.group(), request.from(), request.logId(), request.to(), append);
    }

    void close() {
        if (permits > 0) {
            largeEntries.release(permits);
            permits = 0;
        }
    }

    private void fill(ByteBuf in, int length) throws CorruptEntryException {
        int available = Math.min(in.readableBytes(), length - filledBytes);
        if (isDropping) {
            in.skipBytes(available);
            filledBytes += available;
            return;
        }
        byte[] target = frame;
        if (target == null) {
            target = new byte[available == length && !isLarge(length) ? length : EntryFrame.HEADER_BYTES];
        }
        int bytes = Math.min(available, target.length - filledBytes);
        in.readBytes(target, filledBytes, bytes);
        filledBytes += bytes;
        frame = filledBytes == target.length && filledBytes < length ? allocate(target, length) : target;
    }

    private byte @Nullable [] allocate(byte[] header, int length) throws CorruptEntryException {
        int declared = EntryHeader.read(ByteBuffer.wrap(header), 0).lengthBytes();
        if (declared != length) {
            throw new CorruptEntryException("an entry claims " + declared + " bytes in a frame of " + length);
        }
        if (isLarge(length)) {
            isDropping = !largeEntries.tryAcquire();
            permits += isDropping ? 0 : 1;
        }
        return isDropping ? null : Arrays.copyOf(header, length);
    }

    private static boolean isLarge(int length) {
        return length > Entry.MAX_REGULAR_BYTES;
    }
}

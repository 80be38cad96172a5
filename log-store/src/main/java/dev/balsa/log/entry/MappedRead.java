package dev.balsa.log.entry;

import dev.balsa.log.io.MappedRange;
import dev.balsa.raft.log.EntryKind;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One read through a mapping. Only the reader's thread accesses the mapped bytes, until it calls {@link #close}. After
 * that the mapping keeps the verified pages in the page cache, until each batch has been sent, discarded or copied.
 */
public final class MappedRead implements AutoCloseable {
    /** Pages that were resident this recently count as resident, which saves a system call for most batches. */
    private static final long RESIDENT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The JDK reads into the heap through a direct buffer of the same size, which each thread then keeps. */
    private static final int COPY_STEP_BYTES = 256 << 10;

    private final MappedReads reads;
    private final MappedRange range;
    private final long startPosition;
    private final int sizeBytes;
    private final long openedNanos;

    // Guarded by this.
    /** The batches that exist only in the file, and may still be sent. */
    private final Set<Batch> pending = new LinkedHashSet<>();
    /** The reader, transfers and the copying task. */
    private int users = 1;

    private long residentNanos;
    private boolean isVerified;
    private boolean isExpired;
    private boolean isCopyStarted;
    private boolean isUnmapped;

    MappedRead(MappedReads reads, MappedRange range, long startPosition, int sizeBytes) {
        this.reads = reads;
        this.range = range;
        this.startPosition = startPosition;
        this.sizeBytes = sizeBytes;
        this.openedNanos = reads.clock.nanos();
        this.residentNanos = openedNanos;
    }

    /**
     * Verifies the payload of an entry. Blocks.
     *
     * @param header already verified
     * @param position of the entry in the file
     * @return the entry, with a {@link StoredEntry#inFile} if it is a data entry
     * @throws CorruptEntryException if the entry is corrupt, unreadable or beyond the mapping
     */
    public StoredEntry verify(EntryHeader header, long position) throws CorruptEntryException {
        int at = Math.toIntExact(position - startPosition);
        int length = header.lengthBytes();
        // Batches tend to have equal sizes, so this rarely loads a part of one that does not fit.
        int wantedBytes = at == 0 ? sizeBytes / length * length + EntryFrame.HEADER_BYTES : sizeBytes;
        ByteBuffer bytes = range.bytes();
        if (at + length > bytes.limit()) {
            if (at + length > sizeBytes || !range.populate(Math.min(wantedBytes, sizeBytes))) {
                throw new CorruptEntryException("entry " + header.index() + " cannot be read through a mapping");
            }
            bytes = range.bytes();
        }
        EntryFrame.verifyPayload(header, bytes, at);
        ByteBuffer payload = bytes.slice(at + EntryFrame.HEADER_BYTES, length - EntryFrame.HEADER_BYTES);
        if (header.kind() != EntryKind.DATA) {
            return new StoredEntry(header, onHeap(payload));
        }
        var batch = new Batch(header, position, payload);
        if (payload.remaining() < MappedReads.MIN_BATCH_BYTES) {
            batch.copy.complete(onHeap(payload));
        } else {
            synchronized (this) {
                pending.add(batch);
            }
        }
        return new StoredEntry(header, ByteBuffer.allocate(0), batch);
    }

    private static ByteBuffer onHeap(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
    }

    /** The bytes that {@link #verify} has loaded, from the start of the first entry. Valid until {@link #close}. */
    public ByteBuffer loadedBytes() {
        return range.bytes();
    }

    /** The file position after {@link #loadedBytes}. */
    public long loadedEndPosition() {
        return startPosition + range.bytes().limit();
    }

    /** Ends the reader's access to the mapped bytes. Call it once. */
    @Override
    public void close() {
        synchronized (this) {
            isVerified = true;
        }
        endUse();
    }

    /** Discards all batches. Thread-safe and idempotent. */
    public synchronized void discardAll() {
        pending.clear();
    }

    private void endUse() {
        synchronized (this) {
            users--;
        }
        reads.onUseEnded();
    }

    /** Returns whether this call has closed the file. Blocks. */
    boolean closeIfUnused() {
        synchronized (this) {
            if (isUnmapped || users > 0 || !pending.isEmpty()) {
                return false;
            }
            isUnmapped = true;
        }
        range.close();
        return true;
    }

    private boolean mayTransfer() {
        synchronized (this) {
            long nowNanos = reads.clock.nanos();
            if (isExpired) {
                return false;
            }
            if (nowNanos - openedNanos < MappedReads.WINDOW_NANOS && isResident(nowNanos)) {
                return true;
            }
            isExpired = true;
        }
        // If the task is rejected, the next sweep copies.
        var _ = reads.inBackground(this::copyIfExpired);
        return false;
    }

    private boolean isResident(long nowNanos) {
        if (nowNanos - residentNanos < RESIDENT_NANOS) {
            return true;
        }
        residentNanos = nowNanos;
        return range.isResident();
    }

    /** Blocks. */
    void copyIfExpired() {
        List<Batch> unsent;
        synchronized (this) {
            isExpired |= reads.clock.nanos() - openedNanos >= MappedReads.WINDOW_NANOS;
            if (!isExpired || !isVerified || isCopyStarted || pending.isEmpty()) {
                return;
            }
            isCopyStarted = true;
            users++;
            unsent = List.copyOf(pending);
        }
        try {
            unsent.forEach(Batch::copyFromFile);
        } finally {
            endUse();
        }
    }

    private final class Batch implements FileBatch {
        private final EntryHeader header;
        private final long entryPosition;
        private final int recordCount;
        private final long transactionalProducerId;
        private final CompletableFuture<ByteBuffer> copy = new CompletableFuture<>();

        Batch(EntryHeader header, long entryPosition, ByteBuffer payload) {
            this.header = header;
            this.entryPosition = entryPosition;
            this.recordCount = EntryFrame.recordCount(payload);
            this.transactionalProducerId = EntryFrame.transactionalProducerId(payload);
        }

        /** Uses read calls, since the pages may have left the mapping. */
        void copyFromFile() {
            try {
                ByteBuffer frame = ByteBuffer.allocate(header.lengthBytes());
                while (frame.position() < frame.capacity()) {
                    frame.limit(Math.min(frame.capacity(), frame.position() + COPY_STEP_BYTES));
                    if (range.channel().read(frame, entryPosition + frame.position()) < 0) {
                        throw new EOFException("entry " + header.index() + " is truncated");
                    }
                }
                EntryFrame.verifyPayload(header, frame, 0);
                reads.copiedBytes.add(sizeBytes());
                copy.complete(frame.slice(EntryFrame.HEADER_BYTES, sizeBytes()));
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                copy.completeExceptionally(e);
            } finally {
                discard();
            }
        }

        @Override
        public int sizeBytes() {
            return header.lengthBytes() - EntryFrame.HEADER_BYTES;
        }

        @Override
        public int recordCount() {
            return recordCount;
        }

        @Override
        public long nextOffset() {
            return header.nextOffset();
        }

        @Override
        public long transactionalProducerId() {
            return transactionalProducerId;
        }

        @Override
        public long position() {
            return entryPosition + EntryFrame.HEADER_BYTES;
        }

        @Override
        public @Nullable FileChannel beginTransfer() {
            synchronized (MappedRead.this) {
                if (isExpired || !pending.contains(this)) {
                    return null;
                }
                users++;
                return range.channel();
            }
        }

        @Override
        public boolean mayTransfer() {
            return MappedRead.this.mayTransfer();
        }

        @Override
        public void endTransfer(long sentBytes) {
            reads.sentBytes.add(sentBytes);
            endUse();
        }

        @Override
        public CompletableFuture<ByteBuffer> copy() {
            return copy;
        }

        @Override
        public void discard() {
            synchronized (MappedRead.this) {
                pending.remove(this);
            }
        }
    }
}

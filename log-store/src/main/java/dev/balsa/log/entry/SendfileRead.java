package dev.balsa.log.entry;

import dev.balsa.log.io.CachedRange;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.Closeable;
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
 * One read whose large batches stay in the page cache once they are verified. It keeps their file open until each has
 * been sent, discarded or copied.
 */
public final class SendfileRead implements AutoCloseable {
    /** Each batch takes a system call, which costs more than to copy a smaller one. */
    private static final int MIN_BATCH_BYTES = 32 << 10;

    /** Pages that were resident this recently count as resident, which saves a system call for most batches. */
    private static final long RESIDENT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The JDK reads into the heap through a direct buffer of the same size, which each thread then keeps. */
    private static final int COPY_STEP_BYTES = 256 << 10;

    private final SendfileReads reads;
    private final CachedRange range;
    private final Closeable file;
    private final long startPosition;
    private final long openedNanos;

    // Guarded by this.
    /** The batches that exist only in the file, and may still be sent. */
    private final Set<Batch> pending = new LinkedHashSet<>();
    /** The reader, transfers and the copying task. */
    private int users = 1;

    private int verifiedBytes;
    private long residentNanos;
    private boolean isVerified;
    private boolean isExpired;
    private boolean isCopyStarted;
    private boolean isFileClosed;

    SendfileRead(SendfileReads reads, CachedRange range, Closeable file, long startPosition) {
        this.reads = reads;
        this.range = range;
        this.file = file;
        this.startPosition = startPosition;
        this.openedNanos = reads.clock.nanos();
        this.residentNanos = openedNanos;
    }

    /** Whether the entry is a batch that is large enough to be sent from its file. */
    public static boolean staysInFile(EntryHeader header) {
        return header.kind() == EntryKind.DATA && header.lengthBytes() - EntryFrame.HEADER_BYTES >= MIN_BATCH_BYTES;
    }

    /**
     * Adds a verified entry that {@link #staysInFile}.
     *
     * @param position of the entry in the file
     * @param batchHeader the start of its payload
     */
    public synchronized StoredEntry addInFile(EntryHeader header, long position, ByteBuffer batchHeader) {
        var batch = new Batch(header, position, batchHeader);
        pending.add(batch);
        verifiedBytes = Math.toIntExact(position + header.lengthBytes() - startPosition);
        return new StoredEntry(header, ByteBuffer.allocate(0), batch);
    }

    /** Adds any other entry. A data entry gets a {@link StoredEntry#inFile} that has its copy from the start. */
    public StoredEntry addCopy(Entry entry, long position) {
        StoredEntry stored = StoredEntry.of(entry);
        if (entry.kind() != EntryKind.DATA) {
            return stored;
        }
        var batch = new Batch(stored.header(), position, stored.payload());
        batch.copy.complete(stored.payload());
        return new StoredEntry(stored.header(), ByteBuffer.allocate(0), batch);
    }

    /** Ends the reader's use of the file. Call it once. */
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
            if (isFileClosed || users > 0 || !pending.isEmpty()) {
                return false;
            }
            isFileClosed = true;
        }
        try {
            file.close();
        } catch (IOException ignored) {
            // The read wrote nothing, and Linux frees a descriptor in any case.
        }
        return true;
    }

    private boolean mayTransfer() {
        synchronized (this) {
            long nowNanos = reads.clock.nanos();
            if (isExpired) {
                return false;
            }
            if (nowNanos - openedNanos < SendfileReads.WINDOW_NANOS && !range.wasEvicted() && isResident(nowNanos)) {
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
        return range.isResident(verifiedBytes);
    }

    /** Blocks. */
    void copyIfExpired() {
        List<Batch> unsent;
        synchronized (this) {
            isExpired |= reads.clock.nanos() - openedNanos >= SendfileReads.WINDOW_NANOS;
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
            synchronized (SendfileRead.this) {
                if (isExpired || !pending.contains(this)) {
                    return null;
                }
                users++;
                return range.channel();
            }
        }

        @Override
        public boolean mayTransfer() {
            return SendfileRead.this.mayTransfer();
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
            synchronized (SendfileRead.this) {
                pending.remove(this);
            }
        }
    }
}

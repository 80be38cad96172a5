package dev.balsa.log.entry;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A verified record batch that a sender can transfer from its segment file with {@code sendfile}, for a short time.
 * What has not been sent by then is verified again and {@link #copy copied} to the heap. Thread-safe; no method waits
 * for the disk.
 */
public interface FileBatch {
    /** The size of the whole batch. */
    int sizeBytes();

    int recordCount();

    /** The offset after the batch. */
    long nextOffset();

    /** The id of the producer if the batch belongs to a transaction, and otherwise -1. */
    long transactionalProducerId();

    /** The position of the batch in its file. */
    long position();

    /**
     * Keeps the file open until {@link #endTransfer}, which must follow soon after the {@link #copy} has completed.
     *
     * @return the file, which the caller must not close; null if the batch must be sent from its copy
     */
    @Nullable
    FileChannel beginTransfer();

    /**
     * Whether the file still has the verified bytes in the page cache. Call it during a transfer, before each system
     * call. Once it is false it stays so, and the {@link #copy} will complete.
     */
    boolean mayTransfer();

    /** @param sentBytes the bytes that were sent from the file */
    void endTransfer(long sentBytes);

    /**
     * Completes with the whole batch once it can no longer be transferred, unless it was discarded before. A small
     * batch has its copy from the start. Fails with an {@link java.io.IOException} if the batch has become corrupt.
     */
    CompletableFuture<ByteBuffer> copy();

    /** Declares that the batch has been sent or never will be. Idempotent. */
    void discard();
}

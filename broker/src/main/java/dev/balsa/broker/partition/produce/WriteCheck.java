package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lets a feature reject a batch just before the leader proposes it. Event loop only. */
public interface WriteCheck {
    /**
     * Returns null to accept the batch. Otherwise the batch is not written, and the result is its error, which must
     * complete on the event loop within a few seconds.
     */
    @Nullable
    CompletableFuture<Failure> checkWrite(CheckedBatch batch);
}

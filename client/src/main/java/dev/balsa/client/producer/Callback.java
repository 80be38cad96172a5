package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import org.jspecify.annotations.Nullable;

/** Receives the result of a send. */
@FunctionalInterface
public interface Callback {
    /**
     * Runs on the sender thread, in send order within a partition. It blocks all sending, so it must be fast and must
     * not call {@code flush}.
     *
     * @param metadata null on failure
     * @param failure null on success; see {@link BalsaException#definitelyNotWritten}
     */
    void onCompletion(@Nullable RecordMetadata metadata, @Nullable BalsaException failure);
}

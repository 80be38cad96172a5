package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import org.jspecify.annotations.Nullable;

/** Receives the result of a send. */
@FunctionalInterface
public interface Callback {
    /**
     * Runs on the sender thread, in send order within a partition, or inside {@code send} if the record fails before it
     * is buffered. It blocks all sending, so it must be fast. It may call {@code send} and {@code close}, but must not
     * wait for records through {@code flush} or a future. Whatever it throws is logged.
     *
     * @param metadata on failure it has only the topic and, if one was chosen, the partition; other numbers are -1
     * @param exception null on success, otherwise a {@link BalsaException}; see {@link
     *     BalsaException#definitelyNotWritten}
     */
    void onCompletion(RecordMetadata metadata, @Nullable Exception exception);
}

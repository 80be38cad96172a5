package dev.balsa.broker.queue.leader;

import java.util.concurrent.CompletableFuture;

/** Writes dead letters. Called on event loops, so it must not block. */
@FunctionalInterface
public interface DeadLetterSink {
    /**
     * Makes one attempt, which ends within a bounded time. The caller limits the dead letters in flight and retries
     * each with a backoff.
     *
     * @return completes on any thread once the dead letter is committed; the message of a failure is shown to users
     */
    CompletableFuture<Void> write(DeadLetter deadLetter);
}

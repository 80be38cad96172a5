package dev.balsa.broker.partition.fetch;

import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Finds the first record with the largest timestamp. The log knows that timestamp, so one lookup suffices unless its
 * record is deleted or invisible at the isolation level. The search then bisects the lower timestamps.
 *
 * @param lookup finds the first record with at least a timestamp, asynchronously, and reports failures itself
 */
record MaxTimestampSearch(
        BiConsumer<Long, Consumer<Optional<TimestampMatch>>> lookup, Consumer<Optional<TimestampMatch>> found) {
    void start(long upperBoundMs) {
        probe(Math.max(0, upperBoundMs), upperBoundMs, Optional.empty());
    }

    private void probe(long timestampMs, long upperBoundMs, Optional<TimestampMatch> bestSoFar) {
        lookup.accept(timestampMs, match -> {
            Optional<TimestampMatch> best = match.or(() -> bestSoFar);
            long bestMs = best.map(TimestampMatch::timestampMs).orElse(-1L);
            long highMs = match.isPresent() ? upperBoundMs : timestampMs - 1;
            if (bestMs >= highMs) {
                found.accept(best);
            } else {
                probe(highMs - (highMs - bestMs) / 2, highMs, best);
            }
        });
    }
}

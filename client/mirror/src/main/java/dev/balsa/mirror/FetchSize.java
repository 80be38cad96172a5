package dev.balsa.mirror;

import java.util.List;

/**
 * Fits the size of fetches to the link to the source. Kafka's consumer discards a response that is still arriving at
 * its request timeout and requests it again, so a fixed size would never get through a slow link.
 */
final class FetchSize {
    static final long SAMPLE_MS = 2_000;
    static final int MIN_BYTES = 16 << 10;
    static final int MAX_BYTES = 4 << 20;

    /** The timeout of a fetch on a slow link, where no size helps with a large batch. Allows 64 MiB at 2 Mbit/s. */
    static final int SLOW_TIMEOUT_MS = 300_000;

    private static final int GROWTH = 4;

    /** With this many full responses in a sample, one of the next larger size still takes less than a sample. */
    private static final int FAST_RESPONSES = 6;

    /** The complete responses and all bytes that a consumer has received from one broker. */
    record Traffic(long responses, long bytes) {
        static final Traffic NONE = new Traffic(0, 0);

        Traffic since(Traffic earlier) {
            return new Traffic(responses - earlier.responses, bytes - earlier.bytes);
        }
    }

    private int bytes = MAX_BYTES;

    /** Returns the {@code fetch.max.bytes} for a new consumer. */
    int bytes() {
        return bytes;
    }

    /**
     * Returns whether a consumer should change to {@link #bytes}.
     *
     * @param usedBytes the consumer's size
     * @param sample for each broker, the traffic during {@link #SAMPLE_MS} of polling
     */
    boolean adjust(int usedBytes, List<Traffic> sample) {
        var slowest = sample.stream()
                .filter(broker -> broker.responses() == 0 && broker.bytes() > 0)
                .mapToLong(Traffic::bytes)
                .min();
        if (slowest.isPresent()) {
            int fitting = Math.clamp(slowest.getAsLong() / 2, MIN_BYTES, MAX_BYTES);
            // One large batch is slow at any size, and a new consumer would start it again.
            boolean shrinks = fitting <= usedBytes / 2;
            bytes = shrinks ? fitting : bytes;
            return shrinks;
        }
        boolean grows = usedBytes < MAX_BYTES
                && sample.stream()
                        .anyMatch(broker -> broker.responses() >= FAST_RESPONSES
                                && broker.bytes() >= (long) FAST_RESPONSES * usedBytes);
        bytes = grows ? Math.min(MAX_BYTES, GROWTH * usedBytes) : bytes;
        return grows;
    }
}

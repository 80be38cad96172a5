package dev.balsa.broker.cluster.health;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Estimates when a data directory will be full, from its free space during the last half hour. Retention frees space
 * in steps, so the estimate compares the peaks of the two halves of that time. Not thread-safe.
 */
final class DiskForecast {
    private static final long SAMPLE_INTERVAL_MS = 10_000;
    private static final int MIN_SAMPLES = 12;
    private static final int MAX_SAMPLES = 180;

    private record Sample(long atMs, long availableBytes) {}

    private final List<Sample> samples = new ArrayList<>();

    /** @param nowMs on a monotonic clock */
    void add(long nowMs, long availableBytes) {
        if (availableBytes != Long.MAX_VALUE
                && (samples.isEmpty() || nowMs - samples.getLast().atMs() >= SAMPLE_INTERVAL_MS)) {
            samples.add(new Sample(nowMs, availableBytes));
            if (samples.size() > MAX_SAMPLES) {
                samples.removeFirst();
            }
        }
    }

    /** Empty unless the free space has been falling throughout, and some is left. */
    OptionalLong fullInMs() {
        if (samples.size() < MIN_SAMPLES) {
            return OptionalLong.empty();
        }
        int half = samples.size() / 2;
        Sample last = samples.getLast();
        long earlierPeak = peak(samples.subList(0, half));
        long laterPeak = peak(samples.subList(half, samples.size()));
        // The lower of the two rates, so that a burst that has ended predicts nothing.
        long lostBytes = Math.min(earlierPeak - laterPeak, laterPeak - last.availableBytes());
        return lostBytes <= 0 || last.availableBytes() == 0
                ? OptionalLong.empty()
                : OptionalLong.of((long) ((double) last.availableBytes()
                        / lostBytes
                        * (last.atMs() - samples.get(half).atMs())));
    }

    private static long peak(List<Sample> samples) {
        return samples.stream().mapToLong(Sample::availableBytes).max().orElseThrow();
    }
}

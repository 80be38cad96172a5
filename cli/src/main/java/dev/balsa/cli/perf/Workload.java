package dev.balsa.cli.perf;

import java.time.Duration;

/**
 * Parameters of a produce benchmark.
 *
 * @param records the number to send; {@code Long.MAX_VALUE} to stop after {@code duration}
 * @param warmUp time before measurement starts
 * @param duration maximum time to send after the warm-up
 * @param perSecond records per second; 0 for unlimited
 * @param keys number of distinct random keys; 0 for no keys
 * @param seed random seed for keys and values
 */
public record Workload(
        int recordBytes,
        Payloads.Kind payload,
        long records,
        Duration warmUp,
        Duration duration,
        double perSecond,
        int keys,
        long seed) {
    public Workload {
        if (recordBytes < 1
                || records < 1
                || perSecond < 0
                || keys < 0
                || warmUp.isNegative()
                || duration.isNegative()) {
            throw new IllegalArgumentException(
                    "record count and size must be positive; rate, key count and durations must not be negative");
        }
    }
}

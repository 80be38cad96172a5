package dev.balsa.broker.replication.retention;

/**
 * @param checkIntervalMs the interval between a leader's retention checks
 * @param maxPinnedBytes bytes per partition kept below the log start for followers that are catching up
 */
public record RetentionSettings(long checkIntervalMs, long maxPinnedBytes, QueueStateLimit queueState) {
    public static final RetentionSettings DEFAULT = new RetentionSettings(10_000, 1L << 30);

    public RetentionSettings(long checkIntervalMs, long maxPinnedBytes) {
        this(checkIntervalMs, maxPinnedBytes, new QueueStateLimit(0));
    }
}

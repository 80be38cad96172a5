package dev.balsa.raft.runtime;

/**
 * Event loop settings of a host.
 *
 * @param loops number of event loops, at least 1
 * @param tickNanos duration of one Raft tick
 * @param maxIterationEvents mailbox events per iteration
 * @param mailboxBytes memory limit for offered tasks queued on one loop
 * @param maxBlockingTasks in-flight blocking I/O tasks per loop
 * @param deliveryBytes size of one segment read for a listener that is catching up
 * @param cacheBytes cache for stored entries, split equally among a loop's groups. Without a shared limit, entries of a
 *     thousand groups would live for seconds and be copied repeatedly by the garbage collector
 * @param maxPermits groups of a loop that may hold an election or invite a returning follower at a time, at least 1
 */
public record HostSettings(
        int loops,
        long tickNanos,
        int maxIterationEvents,
        long mailboxBytes,
        int maxBlockingTasks,
        int deliveryBytes,
        long cacheBytes,
        int maxPermits) {
    public static final HostSettings DEFAULT = new HostSettings(
            /* loops= */ 1,
            /* tickNanos= */ 50_000_000L,
            /* maxIterationEvents= */ 512,
            /* mailboxBytes= */ 32L << 20,
            /* maxBlockingTasks= */ 16,
            /* deliveryBytes= */ 1 << 20,
            /* cacheBytes= */ 16L << 20,
            /* maxPermits= */ 128);

    public HostSettings {
        if (loops < 1 || tickNanos < 1 || maxIterationEvents < 1 || maxBlockingTasks < 1 || maxPermits < 1) {
            throw new IllegalArgumentException("loops, ticks, events, reads and permits must be at least 1");
        }
    }

    /** Uses half of the CPU cores for event loops, leaving the rest for network, journal and garbage collection. */
    public static HostSettings forCores(int cores) {
        return DEFAULT.withLoops(Math.max(1, cores / 2));
    }

    public HostSettings withCacheBytes(long bytes) {
        return new HostSettings(
                loops, tickNanos, maxIterationEvents, mailboxBytes, maxBlockingTasks, deliveryBytes, bytes, maxPermits);
    }

    public HostSettings withLoops(int count) {
        return new HostSettings(
                count,
                tickNanos,
                maxIterationEvents,
                mailboxBytes,
                maxBlockingTasks,
                deliveryBytes,
                cacheBytes,
                maxPermits);
    }

    public HostSettings withMaxPermits(int count) {
        return new HostSettings(
                loops, tickNanos, maxIterationEvents, mailboxBytes, maxBlockingTasks, deliveryBytes, cacheBytes, count);
    }
}

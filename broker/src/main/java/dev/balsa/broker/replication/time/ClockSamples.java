package dev.balsa.broker.replication.time;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The recent clock readings of the cluster's nodes. Each is an offset from this node's monotonic clock, so it stays
 * valid as time passes. Not thread-safe.
 */
final class ClockSamples {
    private static final long MAX_AGE_MS = 10_000;

    /** Offsets from the monotonic clock, in milliseconds; both inclusive. */
    record Range(long low, long high) {
        long clamp(long offset) {
            return Math.clamp(offset, low, high);
        }

        long distance(long offset) {
            return Math.abs(clamp(offset) - offset);
        }
    }

    /** @param agreed the time that the node follows; null until a majority has confirmed one */
    record Sample(long atMs, Range system, @Nullable Range agreed) {}

    private final Map<Integer, Sample> byNode = new TreeMap<>();

    /** The node read its clocks at some moment between {@code sentMs} and {@code receivedMs} on the monotonic clock. */
    void add(int nodeId, long sentMs, long receivedMs, long systemMs, OptionalLong agreedMs) {
        Range agreed = agreedMs.isPresent()
                ? new Range(agreedMs.getAsLong() - receivedMs, agreedMs.getAsLong() - sentMs)
                : null;
        byNode.put(nodeId, new Sample(sentMs, new Range(systemMs - receivedMs, systemMs - sentMs), agreed));
    }

    /** Drops the samples that are old or come from other nodes. */
    void retain(Set<Integer> nodeIds, long nowMs) {
        byNode.keySet().retainAll(nodeIds);
        byNode.values().removeIf(sample -> nowMs - sample.atMs() > MAX_AGE_MS);
    }

    Collection<Sample> all() {
        return byNode.values();
    }

    /**
     * Returns the range from the time that a majority of the clocks has reached to the time that a majority has not
     * passed. It contains the true time if a majority is right. Null if fewer clocks are known.
     */
    @Nullable
    Range majority(int nodes) {
        int majority = nodes / 2 + 1;
        if (byNode.size() < majority) {
            return null;
        }
        List<Long> lows =
                all().stream().map(sample -> sample.system().low()).sorted().toList();
        List<Long> highs =
                all().stream().map(sample -> sample.system().high()).sorted().toList();
        return new Range(lows.get(lows.size() - majority), highs.get(majority - 1));
    }
}

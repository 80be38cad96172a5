package dev.balsa.chaos.workload;

import java.util.Map;
import java.util.TreeMap;

/** Options with which a short run uploads, deletes and collects many segments. */
public final class TieredTopics {
    private TieredTopics() {}

    public static Map<String, String> brokerOptions(String storeUrl) {
        return Map.of(
                "object.store.url", storeUrl,
                "object.store.timeout.ms", "2000",
                "object.store.gc.interval.ms", "2000",
                "log.retention.check.interval.ms", "500");
    }

    /** Sorted, so that a request has the same bytes in every JVM. */
    public static Map<String, String> configs(long segmentMs, long localRetentionMs) {
        return new TreeMap<>(Map.of(
                "remote.storage.enable", "true",
                "segment.ms", Long.toString(segmentMs),
                "local.retention.ms", Long.toString(localRetentionMs)));
    }
}

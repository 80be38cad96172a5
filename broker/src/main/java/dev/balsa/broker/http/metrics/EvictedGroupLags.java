package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the largest lags of groups without members, so that the alert for a stopped application does not end when its
 * group leaves the heap. Scrapes start a background scan of the stored groups. Thread-safe.
 */
final class EvictedGroupLags {
    private static final Logger LOG = LoggerFactory.getLogger(EvictedGroupLags.class);
    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LOOKUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Limits the scans to 2 % of a core. */
    private static final int PAUSE_PER_SCAN_TIME = 50;

    /** The lag of a group in one topic. */
    record Lag(GroupCoordinator coordinator, String group, String topic, long records) {}

    private final MetadataSource metadata;
    private final PartitionPositions positions;
    private final Executor worker;
    private final MonotonicClock clock;
    private final int limit;
    private final AtomicBoolean isScanning = new AtomicBoolean();
    private volatile long nextScanNanos;
    private volatile List<Lag> largest = List.of();

    /** @param limit the number of lags to keep */
    EvictedGroupLags(
            MetadataSource metadata, PartitionPositions positions, Executor worker, MonotonicClock clock, int limit) {
        this.metadata = metadata;
        this.positions = positions;
        this.worker = worker;
        this.clock = clock;
        this.limit = limit;
        nextScanNanos = clock.nanos();
    }

    /** Returns what the last scan found for the groups that are now evicted, and starts a scan if one is due. */
    List<Lag> find(List<GroupCoordinator> led) {
        List<GroupCoordinator> evicting = led.stream()
                .filter(coordinator -> coordinator.state().groups().sizes().evicted() > 0)
                .toList();
        if (!evicting.isEmpty() && clock.nanos() - nextScanNanos >= 0 && isScanning.compareAndSet(false, true)) {
            scan(evicting);
        }
        return largest.stream()
                .filter(lag -> evicting.contains(lag.coordinator())
                        && lag.coordinator().state().groups().getResident(lag.group()) == null)
                .toList();
    }

    /** Reads the groups twice, before and after the lookup, since they do not fit in the heap. */
    private void scan(List<GroupCoordinator> coordinators) {
        MetadataImage image = metadata.image();
        var _ = CompletableFuture.supplyAsync(() -> partitions(coordinators, image), worker)
                .thenCompose(this::lookUp)
                .thenAcceptAsync(
                        logs -> {
                            long startNanos = clock.nanos();
                            largest = largest(coordinators, image, logs);
                            long scanNanos = 2 * (clock.nanos() - startNanos);
                            nextScanNanos = clock.nanos() + Math.max(MIN_PAUSE_NANOS, PAUSE_PER_SCAN_TIME * scanNanos);
                        },
                        worker)
                .whenComplete((_, error) -> {
                    if (error != null) {
                        LOG.debug("Failed to find the lags of the groups without members", error);
                    }
                    isScanning.set(false);
                });
    }

    private static List<PartitionId> partitions(List<GroupCoordinator> coordinators, MetadataImage image) {
        Set<PartitionId> partitions = new HashSet<>();
        for (GroupCoordinator coordinator : coordinators) {
            for (Group group : coordinator.state().groups().valuesAfter("")) {
                GroupMetrics.forEachOffset(group, image, (partition, _) -> partitions.add(partition));
            }
        }
        return List.copyOf(partitions);
    }

    private CompletableFuture<Map<PartitionId, PartitionPositions.Position>> lookUp(List<PartitionId> partitions) {
        return positions.findBounds(partitions, clock.nanos() + LOOKUP_TIMEOUT_NANOS);
    }

    private List<Lag> largest(
            List<GroupCoordinator> coordinators,
            MetadataImage image,
            Map<PartitionId, PartitionPositions.Position> logs) {
        PriorityQueue<Lag> lags = new PriorityQueue<>(Comparator.comparingLong(Lag::records));
        for (GroupCoordinator coordinator : coordinators) {
            for (Group group : coordinator.state().groups().valuesAfter("")) {
                Map<String, Long> byTopic = new HashMap<>();
                GroupMetrics.forEachOffset(group, image, (partition, offset) -> {
                    PartitionPositions.Position log = logs.get(partition);
                    if (log != null) {
                        long records = GroupMetrics.lag(offset, log.logStartOffset(), log.highWatermark());
                        byTopic.merge(partition.topic(), records, Long::sum);
                    }
                });
                byTopic.forEach((topic, records) -> lags.add(new Lag(coordinator, group.name(), topic, records)));
                while (lags.size() > limit) {
                    lags.remove();
                }
            }
        }
        return List.copyOf(lags);
    }
}

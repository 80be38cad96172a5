package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaView;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the consumer groups that this broker coordinates. The lag of a partition comes from the local replica if
 * there is one. For other partitions a scrape starts a lookup at their leaders, and reports the previous one.
 */
public final class GroupMetrics implements MetricSource {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMetrics.class);
    /** Also the timeout of a lookup, so that only one is in flight. */
    private static final long LOOKUP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long MAX_LOOKUP_AGE_NANOS = TimeUnit.MINUTES.toNanos(5);

    private record Cursor(String group, PartitionId partition) {}

    /** Holds lags rather than log ends, which would understate the lag when compared with newer commits. */
    private record Lookup(long startNanos, Map<Cursor, Long> lags) {}

    private final Coordinators coordinators;
    private final Replicas replicas;
    private final MetadataSource metadata;
    private final PartitionPositions positions;
    private final Executor worker;
    private final MonotonicClock clock;
    private final int maxSeries;
    private final EvictedGroupLags evicted;
    private final AtomicLong nextLookupNanos;
    private volatile Lookup lookup = new Lookup(0, Map.of());

    /** @param worker processes the results of lookups, which arrive on event loops */
    public GroupMetrics(
            Coordinators coordinators,
            Replicas replicas,
            MetadataSource metadata,
            PartitionPositions positions,
            Executor worker,
            MonotonicClock clock,
            int maxSeries) {
        this.coordinators = coordinators;
        this.replicas = replicas;
        this.metadata = metadata;
        this.positions = positions;
        this.worker = worker;
        this.clock = clock;
        this.maxSeries = maxSeries;
        evicted = new EvictedGroupLags(metadata, positions, worker, clock, maxSeries);
        nextLookupNanos = new AtomicLong(clock.nanos());
    }

    @Override
    public void collect(Samples samples) {
        Map<String, Integer> states = new HashMap<>(Map.of("empty", 0, "rebalancing", 0, "stable", 0));
        Lags lags = new Lags(recentLookup(MAX_LOOKUP_AGE_NANOS));
        List<GroupCoordinator> led = led();
        for (GroupCoordinator coordinator : led) {
            CachedTable<Group> groups = coordinator.state().groups();
            states.merge("empty", Math.toIntExact(groups.sizes().evicted()), Integer::sum);
            for (Group group : groups.resident()) {
                if (!group.isShare()) {
                    states.merge(state(group), 1, Integer::sum);
                    lags.add(group);
                }
            }
        }
        addEvicted(lags, led);
        states.forEach((state, count) -> samples.add(Metric.GROUPS, count, state));
        samples.addLargest(Metric.GROUP_LAG_RECORDS, lags.byGroupAndTopic, maxSeries);
        samples.add(Metric.GROUP_LAG_UNKNOWN_OFFSETS, lags.unknown);
        lookUp(lags.remoteOffsets);
    }

    /**
     * Returns the total lag of the groups that lag most, omitting those for which a partition's lag is unknown.
     *
     * @param mayLookUp whether to query other brokers and scan evicted groups, which wakes quiescent partitions
     */
    Map<String, Long> largestLags(boolean mayLookUp) {
        Lags lags = new Lags(mayLookUp ? recentLookup(3 * LOOKUP_INTERVAL_NANOS) : Map.of());
        Set<String> incomplete = new HashSet<>();
        List<GroupCoordinator> led = led();
        for (GroupCoordinator coordinator : led) {
            for (Group group : coordinator.state().groups().resident()) {
                int unknownBefore = lags.unknown;
                lags.add(group);
                if (lags.unknown > unknownBefore) {
                    incomplete.add(group.name());
                }
            }
        }
        if (mayLookUp) {
            addEvicted(lags, led);
            lookUp(lags.remoteOffsets);
        }
        Map<String, Long> totals = new HashMap<>();
        lags.byGroupAndTopic.forEach((labels, records) -> totals.merge(labels.getFirst(), records, Long::sum));
        return totals.entrySet().stream()
                .filter(total -> !incomplete.contains(total.getKey()))
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(maxSeries)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private List<GroupCoordinator> led() {
        return coordinators.all().stream()
                .filter(coordinator -> coordinator.view().leads())
                .toList();
    }

    private void addEvicted(Lags lags, List<GroupCoordinator> led) {
        evicted.find(led)
                .forEach(lag -> lags.byGroupAndTopic.putIfAbsent(List.of(lag.group(), lag.topic()), lag.records()));
    }

    private static String state(Group group) {
        return group.members().isEmpty() ? "empty" : group.isReconciled() ? "stable" : "rebalancing";
    }

    /** The lags of one scrape. */
    private final class Lags {
        private final MetadataImage image = metadata.image();
        private final Map<Cursor, Long> remoteLags;
        final Map<List<String>, Long> byGroupAndTopic = new HashMap<>();
        final Map<Cursor, Long> remoteOffsets = new HashMap<>();
        int unknown;

        Lags(Map<Cursor, Long> remoteLags) {
            this.remoteLags = remoteLags;
        }

        void add(Group group) {
            forEachOffset(group, image, (partition, offset) -> {
                Long lag = find(new Cursor(group.name(), partition), offset);
                if (lag == null) {
                    unknown++;
                } else {
                    byGroupAndTopic.merge(List.of(group.name(), partition.topic()), lag, Long::sum);
                }
            });
        }

        private @Nullable Long find(Cursor cursor, long offset) {
            PartitionReplica replica = replicas.find(cursor.partition());
            ReplicaView view = replica != null && replica.isMember() ? replica.view() : null;
            if (view != null && view.leaderId() >= 0) {
                return lag(offset, view.logStartOffset(), view.highWatermark());
            }
            remoteOffsets.put(cursor, offset);
            return remoteLags.get(cursor);
        }
    }

    private Map<Cursor, Long> recentLookup(long maxAgeNanos) {
        Lookup last = lookup;
        return clock.nanos() - last.startNanos() < maxAgeNanos ? last.lags() : Map.of();
    }

    private void lookUp(Map<Cursor, Long> offsets) {
        long nowNanos = clock.nanos();
        long dueNanos = nextLookupNanos.get();
        if (nowNanos - dueNanos < 0 || !nextLookupNanos.compareAndSet(dueNanos, nowNanos + LOOKUP_INTERVAL_NANOS)) {
            return;
        }
        List<PartitionId> partitions =
                offsets.keySet().stream().map(Cursor::partition).distinct().toList();
        var _ = positions
                .findBounds(partitions, nowNanos + LOOKUP_INTERVAL_NANOS)
                .thenAcceptAsync(
                        found -> {
                            Map<Cursor, Long> lags = new HashMap<>();
                            offsets.forEach((cursor, offset) -> {
                                PartitionPositions.Position log = found.get(cursor.partition());
                                if (log != null) {
                                    lags.put(cursor, lag(offset, log.logStartOffset(), log.highWatermark()));
                                }
                            });
                            lookup = new Lookup(nowNanos, lags);
                        },
                        worker)
                .exceptionally(error -> {
                    LOG.debug("Failed to look up log ends for the consumer lag", error);
                    return null;
                });
    }

    /** Visits the group's committed offsets in the partitions that exist. */
    static void forEachOffset(Group group, MetadataImage image, ObjLongConsumer<PartitionId> visitor) {
        group.offsets().forEach((key, committed) -> {
            TopicImage topic = image.topic(key.topicId());
            if (committed.isPosition()
                    && topic != null
                    && key.partition() < topic.partitions().size()) {
                visitor.accept(
                        new PartitionId(topic.name(), key.partition()),
                        committed
                                .limitedBy(
                                        topic.partitions().get(key.partition()).truncations())
                                .offset());
            }
        });
    }

    static long lag(long committedOffset, long logStartOffset, long highWatermark) {
        return Math.max(0, highWatermark - Math.max(committedOffset, logStartOffset));
    }
}

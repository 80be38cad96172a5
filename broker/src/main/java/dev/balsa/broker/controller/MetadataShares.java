package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSize;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Keeps each tenant within its fair share of what it can create in the metadata, and all tenants out of the
 * administrators' reserve. One instance serves one term of the active controller. Event loop only, except for
 * {@link #withHolders}.
 */
final class MetadataShares {
    private static final int RESERVE_DIVISOR = 16;
    private static final int CLUSTER = -1;

    /** @param brokerId {@link #CLUSTER} for a limit of the whole cluster */
    record Key(Limit limit, int brokerId) {
        static Key of(Limit limit) {
            return new Key(limit, CLUSTER);
        }
    }

    private record Use(Key key, long before, long after, long max) {
        long unreserved() {
            return max - max / RESERVE_DIVISOR;
        }
    }

    private final ControllerSettings settings;
    private final LiveBrokers live;
    private final Map<Key, GrowthShares> shares = new ConcurrentHashMap<>();
    private final MetadataOwners owners = new MetadataOwners(this::of);

    /** The latest measurements, which spare each report a visit of the whole image. */
    private final Map<Key, Use> latest =
            new ConcurrentSkipListMap<>(Comparator.comparing(Key::limit).thenComparingInt(Key::brokerId));

    MetadataShares(ControllerSettings settings, LiveBrokers live) {
        this.settings = settings;
        this.live = live;
    }

    /**
     * Attributes a change to its owner.
     *
     * @throws FailureException if the change exceeds the owner's share; nothing is attributed
     */
    void charge(String owner, MetadataImage before, MetadataImage after) throws FailureException {
        // Until a tenant changes something, the administrators' changes may as well count as inherited.
        if (owner.equals(FairShares.ANONYMOUS) && shares.isEmpty()) {
            return;
        }
        List<Use> uses = measure(before, after);
        owners.advance(before, null);
        check(owner, uses);
        owners.advance(after, owner);
        for (Use use : uses) {
            latest.put(use.key(), use);
        }
    }

    private void check(String owner, List<Use> uses) throws FailureException {
        if (owner.equals(FairShares.ANONYMOUS)) {
            return;
        }
        boolean createsNothing = uses.stream()
                .noneMatch(use -> use.after() > use.before() && use.key().limit() != Limit.METADATA_MEMORY);
        for (Use use : uses) {
            Limit limit = use.key().limit();
            GrowthShares holders = of(use.key());
            long added = use.after() - use.before();
            // A tenant that has used its share can still change options, for example to shorten a retention.
            long shared = createsNothing ? use.max() : use.unreserved();
            if (added <= 0 || holders.admits(owner, added, use.before(), shared)) {
                continue;
            }
            ErrorReason reason = limit == Limit.PARTITIONS || limit == Limit.REPLICAS
                    ? ErrorReason.INVALID_PARTITIONS
                    : ErrorReason.INVALID_REQUEST;
            throw (use.after() > shared
                            ? limit.failure(reason, "the room beyond " + shared + " is reserved for administrators")
                            : limit.overShare(reason, owner))
                    .toException();
        }
    }

    private List<Use> measure(MetadataImage before, MetadataImage after) {
        List<Use> uses = new ArrayList<>();
        if (before.partitions().size() != after.partitions().size()) {
            uses.addAll(measurePartitions(before, after));
        }
        uses.add(new Use(
                Key.of(Limit.QUEUES),
                before.queues().all().size(),
                after.queues().all().size(),
                QueueControl.MAX_QUEUES));
        uses.add(new Use(
                Key.of(Limit.QUEUE_PARTITIONS),
                QueueControl.partitions(before),
                QueueControl.partitions(after),
                QueueControl.maxPartitions(before, live)));
        uses.add(new Use(
                Key.of(Limit.GROUP_OPTIONS),
                before.configuredGroups().size(),
                after.configuredGroups().size(),
                ConfigControl.MAX_GROUPS));
        uses.add(new Use(
                Key.of(Limit.METADATA_MEMORY),
                MetadataSize.of(before),
                MetadataSize.of(after),
                maxPartitions(before) * MetadataSize.PARTITION_BYTES));
        return uses;
    }

    /** Visits every partition. */
    private List<Use> measurePartitions(MetadataImage before, MetadataImage after) {
        List<Use> uses = new ArrayList<>();
        uses.add(new Use(
                Key.of(Limit.PARTITIONS),
                before.partitions().size(),
                after.partitions().size(),
                Math.min(maxPartitions(before), settings.maxPartitions())));
        Map<Integer, Integer> had = CapacityCheck.replicasByBroker(before);
        Map<Integer, Integer> has = CapacityCheck.replicasByBroker(after);
        for (int id : before.brokers().keySet()) {
            uses.add(new Use(
                    new Key(Limit.REPLICAS, id),
                    had.getOrDefault(id, 0),
                    has.getOrDefault(id, 0),
                    live.capacity(id).maxReplicas()));
        }
        return uses;
    }

    /** The partitions whose metadata the smallest heap holds. */
    private long maxPartitions(MetadataImage image) {
        return image.brokers().keySet().stream()
                .mapToLong(id -> live.capacity(id).maxPartitions())
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    /** Adds the largest holder to each limit that has one. For replicas, that is the largest on any broker. */
    List<LimitUsage> withHolders(List<LimitUsage> limits) {
        List<LimitUsage> held = new ArrayList<>(limits);
        for (Use use : latest.values()) {
            Holding largest = of(use.key()).largest(use.after(), use.unreserved());
            held.replaceAll(usage -> usage.limit() == use.key().limit()
                    ? usage.heldBy(usage.largest().orLarger(largest))
                    : usage);
        }
        return held;
    }

    private GrowthShares of(Key key) {
        return shares.computeIfAbsent(key, _ -> new GrowthShares());
    }
}

package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.Backoff;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.v1.ListOrphanedObjectsResponse;
import dev.balsa.proto.v1.OrphanedTopic;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Searches the store for the tiered objects of topics that the metadata has no trace of, on the active controller. It
 * only reports them: they may be the last copy of a topic that a rollback has lost, or belong to a copy of the cluster.
 * Control thread only.
 */
public final class OrphanedObjects {
    static final int MAX_TOPICS = 1_000;

    private static final int GC_INTERVALS_PER_SEARCH = 10;
    private static final int MAX_COUNTED_KEYS = 50_000;
    private static final long MIN_RETRY_MS = 1_000;

    /** Changes when the metadata may have lost topics, or the owner of the store has changed. */
    private record Trigger(int term, int fences, long takeover) {}

    /** @param otherOwner the message that names another copy of the cluster as the owner of the store */
    private record Findings(SortedMap<UUID, OrphanedTopic> topics, Optional<String> otherOwner, long endedNanos) {
        Findings unknownTo(MetadataImage image) {
            SortedMap<UUID, OrphanedTopic> unknown = new TreeMap<>(topics);
            unknown.keySet().removeIf(id -> isKnown(image, id));
            return new Findings(unknown, otherOwner, endedNanos);
        }
    }

    private final BackupDependencies broker;
    private @Nullable CompletableFuture<Findings> running;
    private @Nullable Trigger handled;
    private long checkedVersion = -1;
    private long dueNanos;
    private int failures;
    private volatile @Nullable Findings latest;

    public OrphanedObjects(BackupDependencies broker) {
        this.broker = broker;
    }

    /** A deleted topic is known until its objects are gone, and a restored one before its first object is copied. */
    private static boolean isKnown(MetadataImage image, UUID topicId) {
        return image.topic(topicId) != null || image.tieredTopics().contains(topicId);
    }

    /** Starts a search if one is due. */
    public void tick() {
        MetadataImage image = broker.metadata().image();
        int term = broker.controller().leadingTerm();
        if (term == 0
                || broker.objects().url().isEmpty()
                || image.backups().storeId().isEmpty()) {
            latest = null;
            return;
        }
        if (running != null) {
            return;
        }
        var trigger = new Trigger(term, image.fenced().size(), StoreOwnership.takeover(image));
        Findings found = latest;
        if (!trigger.equals(handled)) {
            handled = trigger;
            latest = null;
            dueNanos = broker.clock().nanos();
        } else if (found != null && checkedVersion != image.version()) {
            checkedVersion = image.version();
            Findings remaining = found.unknownTo(image);
            latest = remaining;
            if (found.topics().size() == MAX_TOPICS && remaining.topics().size() < MAX_TOPICS) {
                dueNanos = broker.clock().nanos();
            }
        }
        if (broker.clock().nanos() - dueNanos >= 0) {
            var _ = search();
        }
    }

    /** Thread-safe. */
    Optional<Problem> problem() {
        return Optional.ofNullable(latest)
                .filter(found -> !found.topics().isEmpty())
                .map(found -> {
                    long objects = found.topics().values().stream()
                            .mapToLong(OrphanedTopic::getObjectCount)
                            .sum();
                    long bytes = found.topics().values().stream()
                            .mapToLong(OrphanedTopic::getSizeBytes)
                            .sum();
                    return BackupHealth.warning(
                            "OBJECTS_ORPHANED",
                            "the object store has " + objects + " objects with " + bytes + " bytes of "
                                    + found.topics().size()
                                    + " tiered topics that this cluster does not know; "
                                    + found.otherOwner()
                                            .orElse(
                                                    "a forced recovery or a rollback may have lost their creation. Unless a copy of the cluster or of its data directories needs them, run `balsa backup delete-orphans`"));
                });
    }

    /** @param image read linearizably */
    CompletableFuture<ListOrphanedObjectsResponse> list(MetadataImage image) {
        return findings()
                .thenApply(found -> ListOrphanedObjectsResponse.newBuilder()
                        .addAllTopics(found.unknownTo(image).topics().values())
                        .setAgeMs(broker.millisSince(found.endedNanos()))
                        .build());
    }

    /**
     * Fails unless this cluster owns the store, and each topic is orphaned or already deleted.
     *
     * @param image read linearizably
     */
    CompletableFuture<Void> requireDeletable(MetadataImage image, List<UUID> topicIds) {
        return findings()
                .thenCompose(found -> topicIds.stream()
                        .filter(id -> image.topic(id) != null
                                || !(isKnown(image, id) || found.topics().containsKey(id)))
                        .findFirst()
                        .map(id -> Futures.<Void>failed(Failures.invalid("topic " + id
                                + " has no orphaned objects; see `balsa backup delete-orphans --dry-run`")))
                        .orElseGet(() -> new StoreOwnership(broker).requireOwner()));
    }

    private CompletableFuture<Findings> findings() {
        Findings found = latest;
        return found != null ? CompletableFuture.completedFuture(found) : running != null ? running : search();
    }

    private CompletableFuture<Findings> search() {
        SortedMap<UUID, OrphanedTopic> topics = new TreeMap<>();
        CompletableFuture<Findings> search = broker.thread()
                .start(() -> collect(new ListingPages(broker.objects().keys().topics()), topics, new HashSet<>()))
                .thenCompose(_ -> confirm(topics))
                .whenCompleteAsync(this::onSearchEnded, broker.thread());
        running = search;
        return search;
    }

    /** @param counted the first keys, since a listing may start again. Later ones could be counted twice. */
    private CompletableFuture<Void> collect(
            ListingPages pages, SortedMap<UUID, OrphanedTopic> topics, Set<String> counted) {
        return broker.store(ObjectStorage.Pool.CONTROL, pages::next).thenCompose(page -> {
            if (pages.doubt().isPresent()) {
                return Futures.failed(
                        ErrorReason.OBJECT_STORE_NOT_CONFIGURED, pages.doubt().get());
            }
            MetadataImage image = broker.metadata().image();
            for (ObjectStore.Listed object : page) {
                ObjectKeys.SegmentKey.parse(object.key())
                        .map(ObjectKeys.SegmentKey::topicId)
                        .filter(id -> !isKnown(image, id) && (topics.containsKey(id) || topics.size() < MAX_TOPICS))
                        .filter(_ -> counted.size() < MAX_COUNTED_KEYS
                                ? counted.add(object.key())
                                : !counted.contains(object.key()))
                        .ifPresent(id -> {
                            OrphanedTopic before = topics.getOrDefault(id, OrphanedTopic.getDefaultInstance());
                            topics.put(
                                    id,
                                    OrphanedTopic.newBuilder()
                                            .setTopicId(id.toString())
                                            .setObjectCount(before.getObjectCount() + 1)
                                            .setSizeBytes(before.getSizeBytes() + object.sizeBytes())
                                            .build());
                        });
            }
            return pages.hasNext() ? collect(pages, topics, counted) : CompletableFuture.completedFuture(null);
        });
    }

    /** The local image may lag. One that is read after the listing has every topic that has uploaded before it. */
    private CompletableFuture<Findings> confirm(SortedMap<UUID, OrphanedTopic> topics) {
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(
                    new Findings(topics, Optional.empty(), broker.clock().nanos()));
        }
        return new StoreOwnership(broker)
                .findOtherOwner()
                .thenCompose(owner -> broker.readImage()
                        .thenApply(image ->
                                new Findings(topics, owner, broker.clock().nanos()).unknownTo(image)));
    }

    private void onSearchEnded(@Nullable Findings found, @Nullable Throwable thrown) {
        running = null;
        long delayMs = (long) GC_INTERVALS_PER_SEARCH * broker.config().get(BackupKeys.GC_INTERVAL_MS);
        if (thrown == null) {
            failures = 0;
            latest = found;
            checkedVersion = -1;
        } else {
            delayMs = Backoff.exponential(MIN_RETRY_MS, delayMs, ++failures);
        }
        dueNanos = broker.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    }
}

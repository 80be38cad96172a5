package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.StoreClaim;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a copy of the cluster's data directories, which has the same cluster id, from deleting the original's objects.
 * The active controller regularly commits a claim with the next sequence number, and then writes it to the store. A
 * cluster that finds a claim ahead of its metadata is not the owner. Thread-safe; futures complete on the control
 * thread.
 */
record StoreOwnership(BackupDependencies broker) {
    private static final Pattern CLAIM = Pattern.compile(".*/(\\d{1,18})-[0-9a-f]+");

    private record Checked(MetadataImage image, List<String> claimKeys) {}

    /** Whether a forced recovery has happened since the last claim. The original may still be running then. */
    static boolean isOnProbation(MetadataImage image) {
        StoreClaim claim = image.storeClaim();
        return claim.fencedDirectories() != image.fenced().size() && takeover(image) < claim.sequence();
    }

    /** The operator has overruled the claims up to this sequence number. */
    static long takeover(MetadataImage image) {
        return Long.parseLong(
                image.configs(ConfigScope.CLUSTER).getOrDefault(DynamicOptions.STORE_TAKEOVER.name(), "0"));
    }

    /** Fails if another copy owns the objects. Its {@code backup.keep} would count the backups of this one. */
    CompletableFuture<Void> requireOwner() {
        return check().thenAccept(_ -> {});
    }

    /**
     * Like {@link #requireOwner}, but also fails during a probation or a move of the store. Returns linearizably read
     * metadata.
     */
    CompletableFuture<MetadataImage> requireMayDelete() {
        return check().thenCompose(checked -> checked.image().isStoreFrozen()
                ? Futures.failed(Failure.of(ErrorReason.OBJECT_STORE_NOT_CONFIGURED, DynamicOptions.FROZEN_MESSAGE))
                : isOnProbation(checked.image())
                        ? Futures.failed(
                                Failures.noLeader(
                                        "after a forced recovery, no object is deleted for twice object.store.gc.interval.ms, in case this cluster is a copy of a running one; retry later"))
                        : CompletableFuture.completedFuture(checked.image()));
    }

    /** Advances only from a claim that is in the store, so a cluster that cannot write does not overtake another. */
    CompletableFuture<Void> renew() {
        return check().thenCompose(checked -> {
            MetadataImage image = checked.image();
            StoreClaim claim = image.storeClaim();
            var next = new StoreClaim(
                    Math.max(claim.sequence(), takeover(image)) + 1,
                    broker.ids().get().getLeastSignificantBits(),
                    image.fenced().size());
            boolean advances = claim.sequence() <= takeover(image)
                    || isOnProbation(image)
                    || checked.claimKeys().contains(key(claim));
            return (advances
                            ? broker.submit(new ControllerCommand.ClaimStore(next))
                            : CompletableFuture.completedFuture(null))
                    .thenCompose(_ -> broker.readImage())
                    .thenCompose(after -> publish(after.storeClaim(), checked.claimKeys()));
        });
    }

    /** Keeps the newest earlier claim, since a concurrent listing could miss both it and the new one. */
    private CompletableFuture<Void> publish(StoreClaim claim, List<String> earlier) {
        long newest = earlier.stream().mapToLong(StoreOwnership::sequence).max().orElse(0);
        return broker.store(ObjectStorage.Pool.CONTROL, store -> {
                    store.put(key(claim), new byte[0]);
                    for (String key : earlier) {
                        if (sequence(key) < newest) {
                            store.delete(key);
                        }
                    }
                    return claim;
                })
                .thenAccept(_ -> {});
    }

    /** Lists first, so that the metadata has every claim of its own that the listing has. */
    private CompletableFuture<Checked> check() {
        return broker.store(
                        ObjectStorage.Pool.CONTROL,
                        store -> StoredObjects.list(
                                store, broker.objects().keys().claims()))
                .thenApply(
                        listed -> listed.stream().map(ObjectStore.Listed::key).toList())
                .thenCompose(keys -> broker.readImage().thenCompose(image -> {
                    long other = keys.stream()
                            .filter(key -> !key.equals(key(image.storeClaim())))
                            .mapToLong(StoreOwnership::sequence)
                            .max()
                            .orElse(0);
                    return other < image.storeClaim().sequence() || other <= takeover(image)
                            ? CompletableFuture.completedFuture(new Checked(image, keys))
                            : Futures.failed(notOwner(other));
                }));
    }

    private String key(StoreClaim claim) {
        return broker.objects().keys().claims() + claim.sequence() + "-" + Long.toHexString(claim.token());
    }

    private static long sequence(String key) {
        Matcher claim = CLAIM.matcher(key);
        return claim.matches() ? Long.parseLong(claim.group(1)) : 0;
    }

    private static Failure notOwner(long sequence) {
        return Failure.of(
                ErrorReason.OBJECT_STORE_NOT_CONFIGURED,
                "another copy or a later state of this cluster has used the object store, so this one deletes no objects and takes no backups; if the other has stopped for good, run `balsa config alter --set "
                        + DynamicOptions.STORE_TAKEOVER.name() + "=" + sequence + "`");
    }
}

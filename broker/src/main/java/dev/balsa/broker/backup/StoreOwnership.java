package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.OwnershipEpoch;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps a copy of the cluster's data directories, which has the same cluster id, from deleting the original's objects.
 * The active controller commits an ownership epoch with the next sequence number, and then writes it to the store. A
 * cluster that finds an epoch ahead of its metadata is not the owner. The epochs overwrite two objects alternately, so
 * they need neither listings nor deletions. Thread-safe; futures complete on the control thread.
 */
record StoreOwnership(BackupDependencies broker) {
    private static final Pattern EPOCH = Pattern.compile("((\\d{1,18}) (-?\\d{1,19})) (-?\\d{1,10})\n");
    private static final int MAX_EPOCH_BYTES = 64;

    private record Stored(long sequence, long token) {}

    /** @param other the highest sequence number of the epochs in the store that are not the metadata's; 0 if none */
    private record Checked(MetadataImage image, boolean isPublished, long other) {
        boolean isOwner() {
            return other < image.ownershipEpoch().sequence() || other <= takeover(image);
        }
    }

    /** Whether a forced recovery has happened since the last epoch. The original may still be running then. */
    static boolean isInGracePeriod(MetadataImage image) {
        OwnershipEpoch epoch = image.ownershipEpoch();
        return epoch.fencedDirectories() != image.fenced().size() && takeover(image) < epoch.sequence();
    }

    /** The operator has overruled the epochs up to this sequence number. */
    static long takeover(MetadataImage image) {
        return Long.parseLong(image.configs(ConfigScope.CLUSTER).getOrDefault(BackupKeys.STORE_TAKEOVER.name(), "0"));
    }

    /** Fails if another copy owns the objects. Its {@code backup.keep} would count the backups of this one. */
    CompletableFuture<Void> requireOwner() {
        return check(/* overrules= */ false).thenAccept(_ -> {});
    }

    /** Returns the message with which {@link #requireOwner} would fail because of another copy. */
    CompletableFuture<Optional<String>> findOtherOwner() {
        return check(/* overrules= */ true)
                .thenApply(checked -> checked.isOwner()
                        ? Optional.empty()
                        : Optional.of(notOwner(checked.other()).message()));
    }

    /**
     * Like {@link #requireOwner}, but also fails during a grace period or a move of the store. Returns linearizably
     * read metadata.
     */
    CompletableFuture<MetadataImage> requireMayDelete() {
        return check(/* overrules= */ false)
                .thenCompose(checked -> checked.image().isStoreFrozen()
                        ? Futures.failed(ErrorReason.OBJECT_STORE_NOT_CONFIGURED, DynamicOptions.FROZEN_MESSAGE)
                        : isInGracePeriod(checked.image())
                                ? Futures.failed(
                                        Failures.noLeader(
                                                "after a forced recovery, no object is deleted for twice object.store.gc.interval.ms, in case this cluster is a copy of a running one; retry later"))
                                : CompletableFuture.completedFuture(checked.image()));
    }

    /**
     * Makes sure that the store has this cluster's epoch. It advances only from an epoch that is in the store, so a
     * cluster that cannot write does not overtake another. Returns whether it has overruled another cluster.
     *
     * @param advances whether to start a new epoch
     * @param overrules whether to overrule a newer epoch instead of failing
     */
    CompletableFuture<Boolean> renew(boolean advances, boolean overrules) {
        return check(overrules).thenCompose(checked -> {
            MetadataImage image = checked.image();
            OwnershipEpoch epoch = image.ownershipEpoch();
            var next = new OwnershipEpoch(
                    Math.max(checked.other(), Math.max(epoch.sequence(), takeover(image))) + 1,
                    broker.ids().get().getLeastSignificantBits(),
                    image.fenced().size());
            boolean isNew = epoch.sequence() <= takeover(image)
                    || isInGracePeriod(image)
                    || !checked.isOwner()
                    || (advances && checked.isPublished());
            if (!isNew && checked.isPublished()) {
                return CompletableFuture.completedFuture(false);
            }
            return (isNew
                            ? broker.submit(new ControllerCommand.AdvanceOwnership(next))
                            : CompletableFuture.completedFuture(null))
                    .thenCompose(_ -> broker.readImage())
                    .thenCompose(after -> publish(after.ownershipEpoch()))
                    .thenApply(_ -> !checked.isOwner());
        });
    }

    private CompletableFuture<OwnershipEpoch> publish(OwnershipEpoch epoch) {
        String text = epoch.sequence() + " " + epoch.token();
        byte[] content = (text + " " + checksum(text) + "\n").getBytes(StandardCharsets.US_ASCII);
        return broker.store(ObjectStorage.Pool.CONTROL, store -> {
            store.put(broker.objects().keys().ownershipEpoch(epoch.sequence()), content);
            return epoch;
        });
    }

    /** Reads the store first, so that the metadata has every epoch of its own that the store has. */
    private CompletableFuture<Checked> check(boolean overrules) {
        return broker.store(
                        ObjectStorage.Pool.CONTROL,
                        store -> Stream.of(read(store, 0), read(store, 1))
                                .flatMap(Optional::stream)
                                .toList())
                .thenCompose(epochs -> broker.readImage().thenCompose(image -> {
                    var own = new Stored(
                            image.ownershipEpoch().sequence(),
                            image.ownershipEpoch().token());
                    long other = epochs.stream()
                            .filter(epoch -> !epoch.equals(own))
                            .mapToLong(Stored::sequence)
                            .max()
                            .orElse(0);
                    var checked = new Checked(image, epochs.contains(own), other);
                    return checked.isOwner() || overrules
                            ? CompletableFuture.completedFuture(checked)
                            : Futures.failed(notOwner(other));
                }));
    }

    /** Returns empty for an epoch that is missing, or corrupt in three reads; the next epoch overwrites it. Blocks. */
    private Optional<Stored> read(ObjectStore store, int slot) throws IOException {
        String key = broker.objects().keys().ownershipEpoch(slot);
        for (int attempt = 0; attempt < 3; attempt++) {
            try {
                Matcher epoch = EPOCH.matcher(
                        new String(StoredObjects.get(store, key, 0, MAX_EPOCH_BYTES), StandardCharsets.US_ASCII));
                if (epoch.matches() && epoch.group(4).equals(checksum(epoch.group(1)))) {
                    return Optional.of(new Stored(Long.parseLong(epoch.group(2)), Long.parseLong(epoch.group(3))));
                }
            } catch (ObjectStoreException e) {
                if (e.kind() == ObjectStoreException.Kind.NOT_FOUND) {
                    break;
                } else if (!e.isMissingOrCorrupt()) {
                    throw e;
                }
            }
        }
        return Optional.empty();
    }

    private static String checksum(String text) {
        return Integer.toString(StoredObjects.checksum(text.getBytes(StandardCharsets.US_ASCII)));
    }

    private static Failure notOwner(long sequence) {
        return Failure.of(
                ErrorReason.OBJECT_STORE_NOT_CONFIGURED,
                "another copy or a later state of this cluster has used the object store, so this one deletes no objects and takes no backups; if the other has stopped for good, run `balsa config alter --set "
                        + BackupKeys.STORE_TAKEOVER.name() + "=" + sequence + "`");
    }
}

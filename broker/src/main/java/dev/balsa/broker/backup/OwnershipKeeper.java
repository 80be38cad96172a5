package dev.balsa.broker.backup;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.log.io.ObjectStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the active controller advances its {@linkplain StoreOwnership ownership epoch}. In a store without
 * versions, it does so in every interval. A versioned store keeps every write, so there an idle cluster only polls, and
 * a copy of the cluster can write the newest epoch. Therefore a controller collects no garbage for three polls after
 * its first epoch, and a controller that is past that time overrules the copy. Control thread only.
 */
final class OwnershipKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(OwnershipKeeper.class);
    private static final long MIN_INTERVAL_MS = 10_000;
    private static final long MIN_POLL_MS = 2_000;
    private static final long MAX_POLL_MS = 60_000;

    private enum Standing {
        /** Has yet to write its first epoch. */
        NEW,
        /** Gives another copy the time to overrule it. */
        WAITING,
        ESTABLISHED
    }

    private final BackupDependencies broker;
    private CompletableFuture<Void> update = CompletableFuture.completedFuture(null);
    private Standing standing = Standing.NEW;
    private boolean isVersioned = true;
    private boolean hasActivity;
    private long dueNanos;
    private long checkedNanos;
    private long confirmedNanos;
    private long waitingSinceNanos;

    OwnershipKeeper(BackupDependencies broker) {
        this.broker = broker;
    }

    /** Call it for a new term, takeover or forced recovery, while no update runs. */
    void restart(MetadataImage image) {
        // During a grace period, an original that is still running advances its epoch first.
        dueNanos = broker.clock().nanos() + (StoreOwnership.isInGracePeriod(image) ? 2 * intervalNanos() : 0);
        // Before the first epoch, the cluster has no objects that a copy could share.
        standing = image.ownershipEpoch().sequence() == 0 ? Standing.ESTABLISHED : Standing.NEW;
        confirmedNanos = broker.clock().nanos() - TimeUnit.MILLISECONDS.toNanos(2 * MAX_POLL_MS);
        hasActivity = true;
    }

    /** Notes a change of the cluster's objects, which an earlier state of the cluster must be able to notice. */
    void onActivity() {
        hasActivity = true;
    }

    boolean isUpdating() {
        return !update.isDone();
    }

    boolean mayCollect() {
        return !isVersioned || standing == Standing.ESTABLISHED;
    }

    /** Returns the time after which the collector should run a pass to advance the epoch, if that is shorter. */
    long limitDelayNanos(long delayNanos) {
        long untilDueNanos = dueNanos - broker.clock().nanos();
        long limitedNanos = untilDueNanos > 0 ? Math.min(delayNanos, untilDueNanos) : delayNanos;
        return mayCollect() ? limitedNanos : Math.min(limitedNanos, TimeUnit.MILLISECONDS.toNanos(pollMs()));
    }

    /**
     * Keeps the epoch current between the starts of passes.
     *
     * @param isCollecting whether a pass is running. Ownership is renewed during a long pass, because a recovered copy
     *     of this cluster could otherwise assume that it has stopped, and delete its objects.
     */
    void poll(MetadataImage image, boolean isCollecting) {
        boolean isDue = isVersioned
                ? broker.millisSince(checkedNanos) >= pollMs()
                : isCollecting && broker.millisSince(checkedNanos) >= MIN_INTERVAL_MS;
        if (isDue && !StoreOwnership.isInGracePeriod(image)) {
            var _ = update(image);
        }
    }

    /** Advances the epoch if that is due. */
    CompletableFuture<Void> update(MetadataImage image) {
        if (update.isDone()) {
            checkedNanos = broker.clock().nanos();
            boolean isDue = checkedNanos - dueNanos >= 0;
            update = !isDue && (!isVersioned || StoreOwnership.isInGracePeriod(image))
                    ? CompletableFuture.completedFuture(null)
                    : broker.store(ObjectStorage.Pool.CONTROL, ObjectStore::isVersioned)
                            .thenCompose(versioned -> {
                                isVersioned = versioned;
                                return renew(isDue && (hasActivity || !versioned));
                            });
        }
        return update;
    }

    private CompletableFuture<Void> renew(boolean advances) {
        long startNanos = broker.clock().nanos();
        boolean overrules =
                isVersioned && standing == Standing.ESTABLISHED && broker.millisSince(confirmedNanos) < 2 * pollMs();
        boolean hadActivity = hasActivity;
        hasActivity &= !advances;
        return new StoreOwnership(broker)
                .renew(advances, overrules)
                .whenComplete((_, thrown) -> hasActivity |= thrown != null && hadActivity)
                .thenAccept(hasOverruled -> {
                    confirmedNanos = startNanos;
                    dueNanos = advances ? broker.clock().nanos() + intervalNanos() : dueNanos;
                    if (hasOverruled) {
                        LOG.warn(
                                "Overruled the ownership epoch that a copy of this cluster has written to the object store; give that"
                                        + " copy a store of its own");
                        // Starts a check, which writes any manifest again that an operator has deleted on the copy.
                        broker.objects().suspect(broker.objects().keys().endOfManifests());
                    }
                    // Waiting again keeps two clusters from overruling each other forever.
                    if (hasOverruled || standing == Standing.NEW) {
                        standing = Standing.WAITING;
                        waitingSinceNanos = broker.clock().nanos();
                    } else if (startNanos - waitingSinceNanos >= TimeUnit.MILLISECONDS.toNanos(3 * pollMs())) {
                        standing = Standing.ESTABLISHED;
                    }
                });
    }

    private long pollMs() {
        return Math.clamp(broker.config().get(BackupKeys.GC_INTERVAL_MS), MIN_POLL_MS, MAX_POLL_MS);
    }

    private long intervalNanos() {
        return TimeUnit.MILLISECONDS.toNanos(
                Math.max(MIN_INTERVAL_MS, broker.config().get(BackupKeys.GC_INTERVAL_MS)));
    }
}

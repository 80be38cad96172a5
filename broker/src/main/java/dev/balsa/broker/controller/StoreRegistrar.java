package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.objectstore.SharedObjectStorage;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * On the active controller, marks the object store and then commits the marker's id. A cluster that keeps nothing in
 * its store adopts another one, so that a mistyped URL can be corrected. Not thread-safe.
 */
public final class StoreRegistrar {
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final SharedObjectStorage storage;
    private final MonotonicClock clock;
    private final Supplier<UUID> ids;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(true);
    private long nextNanos;
    private @Nullable String replacedId;
    private String newId = "";

    public StoreRegistrar(SharedObjectStorage storage, MonotonicClock clock, Supplier<UUID> ids) {
        this.storage = storage;
        this.clock = clock;
        this.ids = ids;
        nextNanos = clock.nanos();
    }

    public void tick(Controller controller, MetadataImage image) {
        String oldId = image.backups().storeId();
        boolean isNeeded = (oldId.isEmpty() || storage.lacksMarker(oldId)) && mayReplace(image, oldId);
        if (!isNeeded || controller.leadingTerm() == 0 || !attempt.isDone() || clock.nanos() - nextNanos < 0) {
            return;
        }
        nextNanos = clock.nanos() + RETRY_NANOS;
        // Retries share an id, so that they leave at most one unused marker.
        if (!oldId.equals(replacedId)) {
            replacedId = oldId;
            newId = ids.get().toString();
        }
        String id = newId;
        var command = new ControllerCommand.ChangeBackups(
                latest -> mayReplace(latest, oldId) ? latest.backups().withStoreId(id) : latest.backups());
        attempt = storage.mark(id).thenCompose(_ -> controller.submit(command, clock.nanos() + COMMIT_NANOS));
    }

    private static boolean mayReplace(MetadataImage image, String oldId) {
        BackupState backups = image.backups();
        return backups.storeId().equals(oldId)
                && (oldId.isEmpty()
                        || (image.tieredTopics().isEmpty()
                                && backups.backups().isEmpty()
                                && backups.running().isEmpty()
                                && image.topics().values().stream().noneMatch(TopicImage::isTiered)));
    }
}

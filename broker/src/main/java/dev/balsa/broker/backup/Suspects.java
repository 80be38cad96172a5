package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.ObjectKeys;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The objects that reads on this broker have found missing or corrupt, until the active controller knows of them.
 * Thread-safe.
 */
public final class Suspects {
    private static final int MAX_KEYS = 1_000;
    private static final long RETRY_MS = 1_000;

    private final BackupDependencies broker;
    private final Set<String> keys = new LinkedHashSet<>();
    private CompletableFuture<?> report = CompletableFuture.completedFuture(null);

    public Suspects(BackupDependencies broker) {
        this.broker = broker;
    }

    /** Ignores the objects of other clusters, and any beyond a limit, which the next scrub finds anyway. */
    public synchronized void add(String key) {
        if (keys.size() < MAX_KEYS
                && ObjectKeys.ofOwner(key).equals(broker.objects().keys())) {
            keys.add(key);
        }
    }

    synchronized boolean isEmpty() {
        return keys.isEmpty();
    }

    /** Call it periodically, on the control thread. */
    void tick() {
        if (report.isDone() && !isEmpty()) {
            report = flush().thenCompose(_ -> broker.thread().delay(isEmpty() ? 0 : RETRY_MS));
        }
    }

    /** Reports the keys now. The future never fails, since the keys stay for another attempt. */
    CompletableFuture<Void> flush() {
        List<String> sent = snapshot();
        return sent.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : broker.storePeers()
                        .report(sent)
                        .exceptionally(_ -> sent)
                        .thenAccept(rejected -> onReported(sent, Set.copyOf(rejected)));
    }

    private synchronized List<String> snapshot() {
        return List.copyOf(keys);
    }

    private synchronized void onReported(List<String> sent, Set<String> rejected) {
        sent.stream().filter(key -> !rejected.contains(key)).forEach(keys::remove);
    }
}

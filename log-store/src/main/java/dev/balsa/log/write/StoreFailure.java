package dev.balsa.log.write;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Records the first failure of a data directory. Failure is permanent. */
public final class StoreFailure {
    private final List<StoreWriter> writers = new CopyOnWriteArrayList<>();
    private volatile @Nullable String cause;

    public synchronized void add(StoreWriter writer) {
        writers.add(writer);
        String failed = cause;
        if (failed != null) {
            writer.listener().onFailed(failed);
        }
    }

    /** Notifies every writer's listener, once. */
    public synchronized void fail(String description, Throwable reason) {
        if (cause != null) {
            return;
        }
        String message = description + ": " + reason;
        cause = message;
        for (StoreWriter writer : writers) {
            writer.listener().onFailed(message);
        }
    }

    public boolean hasFailed() {
        return cause != null;
    }

    /** Null while the directory is healthy. */
    @Nullable
    public String cause() {
        return cause;
    }
}

package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the lookups by time that each caller has in flight. Its other lookups wait here, so that they neither fill the
 * queue of segment reads nor delay another caller by more than a few reads. The request budget bounds their number.
 * Thread-safe.
 */
public final class TimeLookups {
    /** Enough to keep the threads that read segments busy. */
    static final int MAX_IN_FLIGHT = 2;

    /** So many of a caller's lookups may wait for the object store without holding a permit. */
    private static final int MAX_DOWNLOADING = 64;

    /**
     * Exactly one callback is called. {@code isAbandoned} tells whether the request has timed out or been cancelled.
     *
     * @param timestampMs empty for the largest one
     */
    public record Lookup(
            PartitionReplica replica,
            OptionalLong timestampMs,
            Isolation isolation,
            BooleanSupplier isAbandoned,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed) {}

    private static final class Caller {
        private final Queue<Lookup> waiting = new ArrayDeque<>();
        private int inFlight;
        private final Set<Lookup> downloading = Collections.newSetFromMap(new IdentityHashMap<>());
    }

    private static final Failure TIMED_OUT =
            Failures.throttled("the lookup timed out behind earlier lookups by time; send fewer at once");

    /** Has an entry for each caller with a lookup in flight. */
    private final Map<Object, Caller> callers = new HashMap<>();

    /** @param key identifies the caller, such as a connection */
    public void submit(Object key, Lookup lookup) {
        if (lookup.isAbandoned().getAsBoolean()) {
            lookup.failed().accept(TIMED_OUT);
            return;
        }
        synchronized (this) {
            Caller caller = callers.computeIfAbsent(key, _ -> new Caller());
            if (caller.inFlight == MAX_IN_FLIGHT) {
                caller.waiting.add(lookup);
                return;
            }
            caller.inFlight++;
        }
        start(key, lookup);
    }

    /** Fails the caller's abandoned lookups now, since a cancelled request no longer counts toward the budget. */
    void purge(Object key) {
        List<Lookup> abandoned = new ArrayList<>();
        synchronized (this) {
            Caller caller = callers.get(key);
            if (caller != null) {
                caller.waiting.removeIf(lookup -> lookup.isAbandoned().getAsBoolean() && abandoned.add(lookup));
            }
        }
        abandoned.forEach(lookup -> lookup.failed().accept(TIMED_OUT));
    }

    private void start(Object key, @Nullable Lookup first) {
        for (Lookup lookup = first; lookup != null; lookup = next(key)) {
            if (!lookup.isAbandoned().getAsBoolean()) {
                Lookup started = lookup;
                Runnable onDownload = () -> start(key, releasePermit(key, started));
                var found = releasingPermit(key, lookup, lookup.found());
                var failed = releasingPermit(key, lookup, lookup.failed());
                if (lookup.timestampMs().isPresent()) {
                    lookup.replica()
                            .offsetForTimestamp(
                                    lookup.timestampMs().getAsLong(), lookup.isolation(), found, failed, onDownload);
                } else {
                    lookup.replica().offsetOfMaxTimestamp(lookup.isolation(), found, failed, onDownload);
                }
                return;
            }
            lookup.failed().accept(TIMED_OUT);
        }
    }

    private <T> Consumer<T> releasingPermit(Object key, Lookup lookup, Consumer<T> callback) {
        return result -> {
            start(key, finish(key, lookup));
            callback.accept(result);
        };
    }

    private synchronized @Nullable Lookup releasePermit(Object key, Lookup lookup) {
        Set<Lookup> downloading = Objects.requireNonNull(callers.get(key)).downloading;
        return downloading.size() < MAX_DOWNLOADING && downloading.add(lookup) ? next(key) : null;
    }

    private synchronized @Nullable Lookup finish(Object key, Lookup lookup) {
        Caller caller = Objects.requireNonNull(callers.get(key));
        if (!caller.downloading.remove(lookup)) {
            return next(key);
        }
        if (caller.inFlight == 0 && caller.downloading.isEmpty()) {
            callers.remove(key);
        }
        return null;
    }

    /** Passes a turn on to the caller's next lookup, or gives it up. */
    private synchronized @Nullable Lookup next(Object key) {
        Caller caller = Objects.requireNonNull(callers.get(key));
        Lookup lookup = caller.waiting.poll();
        if (lookup == null && --caller.inFlight == 0 && caller.downloading.isEmpty()) {
            callers.remove(key);
        }
        return lookup;
    }
}

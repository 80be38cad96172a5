package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the markers of committed decisions during one leader term, until each participant has confirmed them. A new
 * leader starts again from the replicated state. Event loop only.
 */
final class MarkerDelivery {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The progress of one marker. */
    private record Progress(TransactionMarker marker, Set<RaftGroupId> unconfirmed) {}

    private record Attempt(String name, Progress progress, RaftGroupId participant) {}

    private final MarkerSender sender;
    private final Executor eventLoop;
    private final Consumer<String> onConfirmed;

    /** Mirrors the pending markers of each id in the committed state. */
    private final Map<String, List<Progress>> byName = new HashMap<>();

    /** Kept until the state no longer has the marker, because an entry that records the completion may be rejected. */
    private final Set<TransactionRequest.Complete> completed = new LinkedHashSet<>();

    private final List<Attempt> failed = new ArrayList<>();
    private long retriedNanos;
    private boolean isClosed;

    /** @param onConfirmed receives the transactional id of each marker that all participants have confirmed */
    MarkerDelivery(MarkerSender sender, Executor eventLoop, Consumer<String> onConfirmed, long nowNanos) {
        this.onConfirmed = onConfirmed;
        this.sender = sender;
        this.eventLoop = eventLoop;
        this.retriedNanos = nowNanos;
    }

    /** Sends the markers that are new in these committed states. */
    void onCommit(Collection<TransactionalId> ids) {
        List<Attempt> attempts = new ArrayList<>();
        for (TransactionalId id : ids) {
            List<Progress> known = new ArrayList<>(byName.getOrDefault(id.name(), List.of()));
            List<Progress> current = new ArrayList<>();
            for (TransactionalId.PendingMarker pending : id.markers()) {
                Progress progress = remove(known, pending.marker());
                if (progress == null) {
                    progress = new Progress(pending.marker(), new HashSet<>(pending.participants()));
                    for (RaftGroupId participant : pending.participants()) {
                        if (firstUnconfirmed(current, participant) == null) {
                            attempts.add(new Attempt(id.name(), progress, participant));
                        }
                    }
                }
                current.add(progress);
            }
            known.forEach(gone -> completed.remove(new TransactionRequest.Complete(id.name(), gone.marker())));
            if (current.isEmpty()) {
                byName.remove(id.name());
            } else {
                byName.put(id.name(), current);
            }
        }
        send(attempts);
    }

    private static @Nullable Progress remove(List<Progress> markers, TransactionMarker marker) {
        for (int i = 0; i < markers.size(); i++) {
            if (markers.get(i).marker().equals(marker)) {
                return markers.remove(i);
            }
        }
        return null;
    }

    /** A participant receives the markers of an id one at a time, in order. */
    private static @Nullable Progress firstUnconfirmed(List<Progress> markers, RaftGroupId participant) {
        for (Progress progress : markers) {
            if (progress.unconfirmed().contains(participant)) {
                return progress;
            }
        }
        return null;
    }

    private void send(List<Attempt> attempts) {
        if (attempts.isEmpty()) {
            return;
        }
        List<CompletableFuture<Void>> results = sender.send(attempts.stream()
                .map(attempt -> new MarkerSender.Delivery(
                        attempt.participant(), attempt.progress().marker()))
                .toList());
        for (int i = 0; i < attempts.size(); i++) {
            Attempt attempt = attempts.get(i);
            var _ = results.get(i)
                    .whenComplete((_, error) -> eventLoop.execute(() -> onResult(attempt, error == null)));
        }
    }

    private void onResult(Attempt attempt, boolean isConfirmed) {
        if (isClosed) {
            return;
        }
        if (!isConfirmed) {
            failed.add(attempt);
            return;
        }
        Progress progress = attempt.progress();
        progress.unconfirmed().remove(attempt.participant());
        if (progress.unconfirmed().isEmpty()) {
            completed.add(new TransactionRequest.Complete(attempt.name(), progress.marker()));
            onConfirmed.accept(attempt.name());
        }
        Progress next = firstUnconfirmed(byName.getOrDefault(attempt.name(), List.of()), attempt.participant());
        if (next != null) {
            send(List.of(new Attempt(attempt.name(), next, attempt.participant())));
        }
    }

    /** Whether the committed state has no pending marker. */
    boolean isIdle() {
        return byName.isEmpty();
    }

    /** Retries failed attempts. */
    void tick(long nowNanos) {
        if (!failed.isEmpty() && nowNanos - retriedNanos >= RETRY_NANOS) {
            retriedNanos = nowNanos;
            List<Attempt> attempts = List.copyOf(failed);
            failed.clear();
            send(attempts);
        }
    }

    /** The markers that all participants have confirmed, and that the committed state still has. */
    List<TransactionRequest.Complete> completed() {
        return List.copyOf(completed);
    }

    /** Like {@link #completed()}, for one transactional id. */
    List<TransactionRequest.Complete> completed(String name) {
        return byName.getOrDefault(name, List.of()).stream()
                .filter(progress -> progress.unconfirmed().isEmpty())
                .map(progress -> new TransactionRequest.Complete(name, progress.marker()))
                .toList();
    }

    /** Whether all participants have confirmed the id's markers up to and including this transaction. */
    boolean areConfirmed(String name, long transactionNumber) {
        return byName.getOrDefault(name, List.of()).stream()
                .allMatch(progress ->
                        progress.unconfirmed().isEmpty() || progress.marker().transactionNumber() > transactionNumber);
    }

    /** The ids with a commit marker that some participant has not confirmed. */
    Set<String> committing() {
        return byName.keySet().stream().filter(this::isCommitting).collect(Collectors.toSet());
    }

    boolean isCommitting(String name) {
        return byName.getOrDefault(name, List.of()).stream()
                .anyMatch(progress ->
                        progress.marker().isCommit() && !progress.unconfirmed().isEmpty());
    }

    void close() {
        isClosed = true;
    }
}

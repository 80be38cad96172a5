package dev.balsa.broker.partition;

import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.PartitionStateSaver;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateSection.Truncation;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Prepares a partly copied replica for a forced recovery. Its partition state and its compacted prefix arrive before
 * the log, so both can be ahead of every surviving log. Thread-safe.
 *
 * <p>A step has no effect if the replica knows a leader or has reached {@code forcedTerm}, so a late one is harmless.
 * The caller inspects the replica again and repeats it.
 */
public final class ReplicaRecovery {
    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionState state;
    private final PartitionStateSaver saver;
    private final Consumer<SavedState> restore;

    /** @param restore replaces the state in memory; called on the event loop */
    ReplicaRecovery(
            RaftGroup group,
            PartitionLog log,
            PartitionState state,
            PartitionStateSaver saver,
            Consumer<SavedState> restore) {
        this.group = group;
        this.log = log;
        this.state = state;
        this.saver = saver;
        this.restore = restore;
    }

    /** Returns the highest Raft index that the partition state reflects, in memory or after a crash. */
    public CompletableFuture<Long> stateIndex() {
        return CompletableFuture.supplyAsync(
                () -> Math.max(state.appliedIndex(), saver.replacedIndex()), group::execute);
    }

    /** Returns the offset after the compacted prefix, or 0. */
    public long compactedOffset() {
        return log.compacted().endOffset();
    }

    /** Removes the entries after {@code lastIndex}, which ends at {@code endOffset}, from the partition state. */
    public CompletableFuture<?> truncateState(int forcedTerm, long lastIndex, long endOffset) {
        return onEventLoop(() -> mayChange(forcedTerm) && state.appliedIndex() > lastIndex
                ? truncate(new Truncation(lastIndex, endOffset, /* isEmpty= */ false))
                : CompletableFuture.<Void>completedFuture(null));
    }

    /**
     * Durably stores the state for a log that restarts after {@code lastIndex}, at the end of the compacted prefix.
     *
     * @return the context of that snapshot; empty if the step had no effect
     */
    public CompletableFuture<Optional<AppendState>> prepareRestart(int forcedTerm, long lastIndex) {
        return onEventLoop(() -> restart(forcedTerm, lastIndex));
    }

    private <T> CompletableFuture<T> onEventLoop(Supplier<CompletableFuture<T>> step) {
        return CompletableFuture.completedFuture(step).thenComposeAsync(Supplier::get, group::execute);
    }

    private CompletableFuture<Optional<AppendState>> restart(int forcedTerm, long lastIndex) {
        if (!mayChange(forcedTerm)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        AppendState context = new AppendState(compactedOffset(), 0, log.deletedOffset(), 0);
        return truncate(new Truncation(lastIndex, context.nextOffset(), /* isEmpty= */ true))
                .thenApply(_ -> Optional.of(context));
    }

    private boolean mayChange(int forcedTerm) {
        RaftStatus status = group.status();
        return status.leader() == null && status.term() < forcedTerm && !saver.isSaving();
    }

    private CompletableFuture<Void> truncate(Truncation truncation) {
        try {
            return saver.replace(state.captureTruncated(truncation), restore);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}

package dev.balsa.raft.runtime;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Visits groups of one event loop, a few per iteration, so that messages and requests do not queue behind them. */
final class GroupScan {
    static final int GROUPS_PER_ITERATION = 256;

    private final Iterator<RaftGroup> remaining;
    private final Consumer<RaftGroup> visitor;
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    GroupScan(List<RaftGroup> groups, Consumer<RaftGroup> visitor) {
        this.remaining = groups.iterator();
        this.visitor = visitor;
    }

    CompletableFuture<Void> done() {
        return done;
    }

    /** Visits the next groups and returns whether any are left. Event loop only. */
    boolean advance() {
        try {
            for (int i = 0; i < GROUPS_PER_ITERATION && remaining.hasNext(); i++) {
                visitor.accept(remaining.next());
            }
        } catch (RuntimeException e) {
            done.completeExceptionally(e);
            return false;
        }
        if (!remaining.hasNext()) {
            done.complete(null);
        }
        return remaining.hasNext();
    }
}

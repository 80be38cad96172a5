package dev.balsa.broker.cluster.replica;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads committed entries from another broker, to repair a corrupt local copy. Does not block. */
public interface EntrySource {
    /**
     * Returns one or more verified, consecutive entries from {@code fromIndex} up to at most {@code toIndex}. The
     * future fails if the broker is unreachable or returns no valid entries.
     */
    CompletableFuture<List<Entry>> read(int brokerId, RaftGroupId group, long fromIndex, long toIndex);
}

package dev.balsa.broker.partition.compaction;

import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.CompletableFuture;

/** Reads compacted prefixes from other brokers. Thread-safe and non-blocking. */
@FunctionalInterface
public interface PrefixSource {
    /** Returns the beginning of an offset range, with verified checksums. The future completes within seconds. */
    CompletableFuture<PrefixChunk> read(int brokerId, RaftGroupId group, long fromOffset, long toOffset);
}

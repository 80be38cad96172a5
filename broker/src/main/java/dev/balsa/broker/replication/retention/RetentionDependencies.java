package dev.balsa.broker.replication.retention;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.raft.RaftGroupId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Dependencies of log retention.
 *
 * @param policies each group's policy according to this broker's metadata; if empty, nothing is deleted
 * @param metadataBarrier completes with true once {@code policies} reflect every change acknowledged before the call,
 *     or with false if that cannot be confirmed
 */
public record RetentionDependencies(
        RetentionSettings settings,
        ClusterClock clock,
        Function<RaftGroupId, Supplier<Optional<RetentionPolicy>>> policies,
        Supplier<CompletableFuture<Boolean>> metadataBarrier,
        RareBranches branches) {
    /** For a log whose policy does not depend on the metadata. */
    RetentionDependencies withoutBarrier() {
        return new RetentionDependencies(
                settings, clock, policies, () -> CompletableFuture.completedFuture(true), branches);
    }
}

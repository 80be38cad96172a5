package dev.balsa.broker.testing;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.compaction.CleanerSettings;
import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.RetentionSettings;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.tiering.UploadQueue;
import dev.balsa.log.schedule.BackgroundScheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.Assertions;

/** One policy for all partitions, none at first. */
public final class TestRetention {
    public static final RetentionSettings SETTINGS = new RetentionSettings(10_000, 1_000);

    private Optional<RetentionPolicy> policy = Optional.empty();
    private CompletableFuture<Boolean> barrier = CompletableFuture.completedFuture(true);

    public void policy(RetentionPolicy newPolicy) {
        policy = Optional.of(newPolicy);
    }

    /** Makes removals wait for the returned future, which tells whether the policy is confirmed. */
    public CompletableFuture<Boolean> delayConfirmation() {
        barrier = new CompletableFuture<>();
        return barrier;
    }

    public RetentionDependencies dependencies(ManualClock clock) {
        return new RetentionDependencies(SETTINGS, clock, group -> () -> policy, () -> barrier, RareBranches.NONE);
    }

    public static UploadQueue noUploads() {
        return new UploadQueue(new NoObjectStorage(new ObjectKeys("test"), 1), HeapAccount.fixed(64 << 20));
    }

    /** A cleaner for partitions that are never compacted. */
    public static LogCleaner idleCleaner() {
        return new LogCleaner(
                new CleanerSettings(HeapAccount.fixed(1 << 30), 1 << 10, 1 << 20, 0),
                new ScheduledThreadPoolExecutor(0),
                new BackgroundScheduler(() -> 0),
                () -> 0,
                () -> ClusterTime.of(0),
                () -> 0,
                Assertions::fail);
    }
}

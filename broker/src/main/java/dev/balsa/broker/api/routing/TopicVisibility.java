package dev.balsa.broker.api.routing;

import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Waits until a new topic is usable. It polls, so an abandoned wait leaves no listener to clean up. */
public final class TopicVisibility {
    private static final long POLL_INTERVAL_MS = 10;
    private static final long ELECTION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long PROPAGATION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final MetadataSource metadata;
    private final KnownLeaders leaders;
    private final ScheduledExecutorService scheduler;
    private final MonotonicClock clock;

    public TopicVisibility(
            MetadataSource metadata, KnownLeaders leaders, ScheduledExecutorService scheduler, MonotonicClock clock) {
        this.metadata = metadata;
        this.leaders = leaders;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /**
     * Completes with true once every partition has a leader. A timeout yields false and no error: the topic exists.
     */
    public CompletableFuture<Boolean> awaitLeaders(TopicImage topic, long timeoutNanos) {
        return await(() -> hasLeaders(topic), Math.min(timeoutNanos, ELECTION_WAIT_NANOS));
    }

    /** Completes with true once this broker knows the topic and its leaders, or with false after a short timeout. */
    public CompletableFuture<Boolean> awaitTopic(String name) {
        return await(() -> hasLeaders(metadata.image().topic(name)), PROPAGATION_WAIT_NANOS);
    }

    /** Completes with true once the broker is known to lead the partition, or with false after a short timeout. */
    public CompletableFuture<Boolean> awaitLeader(PartitionImage partition, int brokerId) {
        return await(() -> leaders.leader(partition.group()).leaderId() == brokerId, PROPAGATION_WAIT_NANOS);
    }

    private boolean hasLeaders(@Nullable TopicImage topic) {
        return topic != null
                && topic.partitions().stream()
                        .allMatch(partition -> leaders.leader(partition.group()).isKnown());
    }

    private CompletableFuture<Boolean> await(BooleanSupplier condition, long timeoutNanos) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        poll(condition, clock.nanos() + timeoutNanos, result);
        return result;
    }

    private void poll(BooleanSupplier condition, long deadlineNanos, CompletableFuture<Boolean> result) {
        if (condition.getAsBoolean()) {
            result.complete(true);
        } else if (clock.nanos() - deadlineNanos >= 0 || scheduler.isShutdown()) {
            result.complete(false);
        } else {
            var _ = scheduler.schedule(
                    () -> poll(condition, deadlineNanos, result), POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }
}

package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.QueuesImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.error.ErrorReason;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Keeps a {@link QueueRoute} for each queue that is in use at this broker. Has no timer while none is. Thread-safe. */
final class QueueRoutes {
    private static final long TICK_MS = 200;

    /** Longer than any call. */
    private static final long IDLE_NANOS =
            TimeUnit.MILLISECONDS.toNanos(QueueApi.MAX_WAIT_MS + 2 * Timeouts.DEFAULT_MS);

    private record Use(QueueRoute route, long nanos) {}

    private final DeliveryDependencies shared;
    private final Map<Long, Use> uses = new LinkedHashMap<>();
    private boolean isStopped;

    QueueRoutes(DeliveryDependencies shared) {
        this.shared = shared;
    }

    /** Catches up with the metadata if the queue is unknown. */
    CompletableFuture<QueueRoute> find(long queueId) {
        return shared.resolver().find(queueId).thenCompose(_ -> Futures.of(() -> use(queueId)));
    }

    private synchronized QueueRoute use(long queueId) throws FailureException {
        MetadataImage image = shared.metadata().image();
        QueueImage queue = image.queues().get(queueId);
        TopicImage topic = queue == null ? null : image.topic(queue.topicId());
        if (queue == null || topic == null) {
            throw deleted().toException();
        }
        if (uses.isEmpty()) {
            scheduleTick();
        }
        if (isStopped) {
            throw stopping().toException();
        }
        Use last = uses.get(queueId);
        QueueRoute route = last == null ? new QueueRoute(shared, queue, topic.name()) : last.route();
        uses.put(queueId, new Use(route, shared.clock().nanos()));
        return route;
    }

    private void scheduleTick() {
        try {
            var _ = shared.timer().schedule(this::tick, TICK_MS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            isStopped = true;
        }
    }

    private void tick() {
        long nowNanos = shared.clock().nanos();
        Predicate<Use> isIdle = use -> nowNanos - use.nanos() >= IDLE_NANOS;
        List<Use> all;
        synchronized (this) {
            all = List.copyOf(uses.values());
            // The last tick of a deleted queue closes its route.
            QueuesImage queues = shared.metadata().image().queues();
            uses.entrySet().removeIf(use -> isIdle.test(use.getValue()) || queues.get(use.getKey()) == null);
            if (!uses.isEmpty()) {
                scheduleTick();
            }
        }
        for (Use use : all) {
            if (isIdle.test(use)) {
                use.route().close(Failures.noLeader("the call has timed out"));
            } else {
                use.route().tick();
            }
        }
    }

    void stop() {
        List<Use> all;
        synchronized (this) {
            isStopped = true;
            all = List.copyOf(uses.values());
        }
        all.forEach(use -> use.route().close(stopping()));
    }

    private static Failure stopping() {
        return Failures.noLeader("this broker is stopping");
    }

    static Failure deleted() {
        return Failure.of(ErrorReason.UNKNOWN_GROUP, "the queue was deleted; receive again to create a new one");
    }
}

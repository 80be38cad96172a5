package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.MetadataPropagation;
import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.cluster.session.MetadataBarrier;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.QueueStart;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds, creates and deletes queues from any broker. The caller authorizes the request. Thread-safe and non-blocking.
 */
public final class QueueResolver {
    private static final int MAX_IN_FLIGHT = 1_000;
    private static final long STEP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Name(String group, String topic) {}

    private final MetadataSource metadata;
    private final QueueController controller;
    private final GroupTypes groupTypes;
    private final StartOffsets startOffsets;
    private final MetadataPropagation propagation;
    private final ScheduledExecutorService timer;
    private final MetadataBarrier barrier;
    private final AccessControl accessControl;
    private final FairShares inFlightShares = new FairShares();
    private final Map<Name, CompletableFuture<Boolean>> inFlight = new ConcurrentHashMap<>();

    public QueueResolver(
            MetadataSource metadata,
            QueueController controller,
            GroupTypes groupTypes,
            StartOffsets startOffsets,
            MetadataBarrier barrier,
            MetadataPropagation propagation,
            AccessControl accessControl,
            ScheduledExecutorService timer) {
        this.accessControl = accessControl;
        this.metadata = metadata;
        this.controller = controller;
        this.groupTypes = groupTypes;
        this.startOffsets = startOffsets;
        this.propagation = propagation;
        this.timer = timer;
        this.barrier = barrier;
    }

    /**
     * Returns the group's queue on a topic, and creates it if necessary. The local metadata has it afterwards.
     *
     * @param start applies only if this call creates the queue
     */
    public CompletableFuture<QueueImage> resolve(RequestContext context, String group, String topic, QueueStart start) {
        QueueImage known = lookUp(metadata.image(), group, topic);
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        return create(context, group, topic, start).thenCompose(_ -> {
            QueueImage created = lookUp(metadata.image(), group, topic);
            return created == null
                    ? Futures.failed(Failures.noLeader("the new queue was deleted at once"))
                    : CompletableFuture.completedFuture(created);
        });
    }

    /** Returns empty only if the controller confirms that there is no such queue. Fails like {@link #catchUp}. */
    CompletableFuture<Optional<QueueImage>> find(long queueId) {
        QueueImage known = metadata.image().queues().get(queueId);
        return known == null
                ? catchUp()
                        .thenApply(image -> Optional.ofNullable(image.queues().get(queueId)))
                : CompletableFuture.completedFuture(Optional.of(known));
    }

    /** Returns local metadata with every change acknowledged before this call, or fails with {@code NO_LEADER}. */
    CompletableFuture<MetadataImage> catchUp() {
        return barrier.await()
                .thenCompose(isCurrent -> isCurrent
                        ? CompletableFuture.completedFuture(metadata.image())
                        : Futures.failed(Failures.noLeader(
                                "this broker cannot get the current queues from the active controller")));
    }

    static @Nullable QueueImage lookUp(MetadataImage image, String group, String topicName) {
        TopicImage topic = image.topic(topicName);
        return topic == null ? null : image.queues().get(group, topic.id());
    }

    /** Completes with false if the queue existed. Concurrent calls share an attempt, which outlives their deadlines. */
    CompletableFuture<Boolean> create(RequestContext context, String group, String topic, QueueStart start) {
        return Futures.attempt(() -> {
            GroupName.check(group);
            TopicName.checkForUsers(topic);
            if (start == QueueStart.UNRECOGNIZED) {
                throw FailureException.invalid("unknown start of a queue; use earliest or latest");
            }
            if (inFlight.size() >= MAX_IN_FLIGHT) {
                throw Failures.throttled("this broker is creating too many queues; try again shortly")
                        .toException();
            }
            String owner = accessControl.metadataOwner(context);
            if (!inFlightShares.admits(owner, 1, MAX_IN_FLIGHT - inFlight.size())) {
                throw Failures.throttled(owner + " is creating its fair share of queues; create fewer at once")
                        .toException();
            }
            var name = new Name(group, topic);
            CompletableFuture<Boolean> attempt = new CompletableFuture<>();
            CompletableFuture<Boolean> running = inFlight.putIfAbsent(name, attempt);
            if (running == null) {
                inFlightShares.add(owner, 1);
                var _ = catchUp()
                        .thenCompose(image -> Futures.attempt(() -> create(image, owner, name, start)))
                        .whenComplete((isCreated, thrown) -> {
                            inFlight.remove(name);
                            inFlightShares.add(owner, -1);
                            if (thrown == null) {
                                attempt.complete(isCreated);
                            } else {
                                attempt.completeExceptionally(forClient(thrown).toException());
                            }
                        });
            }
            CompletableFuture<Boolean> result = running == null ? attempt.copy() : running.thenApply(_ -> false);
            Future<?> timeout = timer.schedule(
                    () -> result.completeExceptionally(Failures.noLeader("the queue is still being created")
                            .toException()),
                    context.timeoutNanos(),
                    TimeUnit.NANOSECONDS);
            return result.whenComplete((_, _) -> timeout.cancel(false));
        });
    }

    private CompletableFuture<Boolean> create(MetadataImage image, String owner, Name name, QueueStart start)
            throws FailureException {
        Failure restoring = image.backups().restoreInProgress(name.topic());
        TopicImage topic = image.topic(name.topic());
        if (restoring != null || topic == null) {
            return Futures.failed(restoring == null ? Failures.unknownTopic(name.topic()) : restoring);
        }
        if (image.queues().get(name.group(), topic.id()) != null) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Void> nameCheck = image.queues().hasGroup(name.group())
                ? CompletableFuture.completedFuture(null)
                : groupTypes.requireNoConsumerGroup(name.group(), STEP_TIMEOUT_NANOS);
        return nameCheck
                .thenCompose(_ -> startOffsets.ofNewQueue(image, name.group(), topic, start, STEP_TIMEOUT_NANOS))
                .thenCompose(offsets -> controller.createQueue(owner, name.group(), topic.id(), offsets))
                .thenCompose(isCreated -> publish().thenApply(_ -> isCreated));
    }

    CompletableFuture<?> delete(RequestContext context, List<QueueImage> queues) {
        return controller
                .deleteQueues(
                        accessControl.metadataOwner(context),
                        queues.stream().map(QueueImage::id).toList())
                .thenCompose(_ -> publish())
                .exceptionallyCompose(thrown -> Futures.failed(forClient(thrown).withOutcomeUnknown()));
    }

    /** The client's next request may go to any broker. */
    private CompletableFuture<Void> publish() {
        return catchUp().thenCompose(_ -> propagation.await(STEP_TIMEOUT_NANOS)).thenAccept(_ -> {});
    }

    /** Leader hints would redirect a request that is neither for the controller nor for that partition. */
    private static Failure forClient(Throwable thrown) {
        Failure cause = Futures.failure(thrown);
        boolean isTransient = cause.reason() == ErrorReason.NOT_LEADER
                || cause.leader() != null
                || !cause.reason().isDefinite();
        return isTransient
                ? Failures.noLeader("the controller or a partition leader is unavailable (" + cause.reason() + ")")
                : cause;
    }
}

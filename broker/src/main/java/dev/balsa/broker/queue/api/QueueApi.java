package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Delivers and acknowledges the records of queues, through any broker. Thread-safe and non-blocking. */
public final class QueueApi {
    static final int MAX_WAIT_MS = 60_000;
    static final int MAX_RECORDS = 10_000;
    static final int DEFAULT_BYTES = 1 << 20;
    private static final int MAX_BYTES = 8 << 20;

    /** A wait ends early enough for a last acquisition to commit before the deadline. */
    private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final DeliveryDependencies shared;
    private final AccessControl accessControl;
    private final QueueRoutes routes;
    private final InterceptedQueueCalls intercepted;

    public QueueApi(DeliveryDependencies shared, AccessControl accessControl, Interception interception) {
        this.shared = shared;
        this.accessControl = accessControl;
        routes = new QueueRoutes(shared);
        intercepted = new InterceptedQueueCalls(interception, shared);
    }

    /**
     * Locks and returns records of one partition. Fails instead of returning none if no partition can be served, and
     * with {@code THROTTLED} if the caller exceeds its fetch or produce quota for the whole wait.
     */
    public CompletableFuture<ReceiveResponse> receive(RequestContext context, ReceiveRequest request) {
        return intercepted.receive(context, request, () -> serveReceive(context, request));
    }

    private CompletableFuture<ReceiveResponse> serveReceive(RequestContext context, ReceiveRequest request) {
        return accessControl.serve(context, access -> {
            mayRead(request.getGroup(), request.getTopic()).verify(access);
            Failures.checkRange("max_records", request.getMaxRecords(), 0, MAX_RECORDS);
            Failures.checkRange("wait_ms", request.getWaitMs(), 0, Integer.MAX_VALUE);
            Failures.checkRange("max_bytes", request.getMaxBytes(), 0, Integer.MAX_VALUE);
            int waitMs = Math.min(request.getWaitMs(), MAX_WAIT_MS);
            long timeoutNanos = context.timeoutNanos(waitMs + Timeouts.DEFAULT_MS);
            long waitNanos = Math.min(
                    TimeUnit.MILLISECONDS.toNanos(waitMs), timeoutNanos - Math.min(COMMIT_NANOS, timeoutNanos / 4));
            long startNanos = shared.clock().nanos();
            Quotas.Meter meter = shared.quotas().meter(context, Quota.Direction.FETCH);
            StateQuota stateQuota = StateQuota.of(shared.quotas(), context);
            LongSupplier leftNanos = () -> waitNanos - (shared.clock().nanos() - startNanos);
            int maxBytes = request.getMaxBytes() == 0 ? DEFAULT_BYTES : Math.min(request.getMaxBytes(), MAX_BYTES);
            var demand = new Demand(
                    context,
                    Math.max(1, request.getMaxRecords()),
                    meter.limit(maxBytes),
                    waitMs > 0,
                    request.getConcurrent());
            return shared.resolver()
                    .resolve(context, request.getGroup(), request.getTopic(), request.getStart())
                    .thenCompose(queue -> meter.awaitPaid(leftNanos.getAsLong())
                            .thenCompose(isPaid -> isPaid
                                    ? stateQuota.meter().awaitPaid(leftNanos.getAsLong())
                                    : Futures.<Boolean>failed(overQuota(meter)))
                            .thenCompose(
                                    isPaid -> isPaid ? routes.find(queue.id()) : Futures.failed(stateQuota.exceeded())))
                    .thenCompose(route -> {
                        long usedNanos = shared.clock().nanos() - startNanos;
                        var call = route.receive(demand, waitNanos - usedNanos, !request.getNoForward());
                        return deliver(access, route, shared.within(timeoutNanos - usedNanos, call))
                                .thenApply(response -> Dispatcher.afterWait(response, usedNanos));
                    })
                    .thenApply(response -> {
                        meter.charge(response.getSerializedSize());
                        return response;
                    });
        });
    }

    private static Failure overQuota(Quotas.Meter meter) {
        return Failures.throttled("this principal is over its fetch quota; try again later, or set a longer wait_ms")
                .withRetryAfterMs(1 + TimeUnit.NANOSECONDS.toMillis(meter.delayNanos()));
    }

    private static AccessWatch.Check mayRead(String group, String topic) {
        return access -> {
            access.require(AclOperation.READ, Resource.group(group));
            access.require(AclOperation.READ, Resource.topic(topic));
        };
    }

    /** Ends the call if its client leaves or loses access, and gives back the records that cannot be sent. */
    private CompletableFuture<ReceiveResponse> deliver(
            Access access, QueueRoute route, CompletableFuture<ReceiveResponse> call) {
        RequestContext context = access.context();
        AccessWatch.Check check = mayRead(route.group(), route.topic());
        AccessWatch watch =
                accessControl.watch(access, check, denial -> call.completeExceptionally(denial.toException()));
        context.onCancel(() -> call.cancel(false));
        return call.whenComplete((_, _) -> watch.close())
                .thenCompose(records -> records.getSerializedSize() <= PartitionSource.MAX_INLINE_BYTES
                        ? CompletableFuture.completedFuture(records)
                        : CompletableFuture.supplyAsync(
                                () -> records, shared.responses().forConnectionOf(context.memory())))
                .thenCompose(records -> {
                    try {
                        // Records that were locked after a revocation must not win the race against its notification.
                        check.verify(accessControl.of(context));
                        if (context.isCancelled()) {
                            throw new CancellationException();
                        }
                        return CompletableFuture.completedFuture(records);
                    } catch (FailureException | CancellationException e) {
                        route.giveBack(records);
                        return CompletableFuture.failedFuture(e);
                    }
                });
    }

    /** Returns one result per acknowledgement. Fails as a whole only if it is too large or the group is denied. */
    public CompletableFuture<AcknowledgeResponse> acknowledge(RequestContext context, AcknowledgeRequest request) {
        LongSupplier timeoutNanos = () -> context.timeoutNanos(Acknowledgements.TIMEOUT_MS);
        return intercepted.acknowledge(context, request, () -> serveAcknowledge(context, request, timeoutNanos));
    }

    /** Acknowledges records that this broker has consumed for a client, whose deadline therefore does not apply. */
    CompletableFuture<Void> acknowledgeOwn(RequestContext context, AcknowledgeRequest request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(Acknowledgements.TIMEOUT_MS);
        return UnlockRetry.start(
                shared,
                () -> serveAcknowledge(context, request, () -> timeoutNanos).thenCompose(QueueApi::failIfRetriable));
    }

    private static CompletableFuture<Void> failIfRetriable(AcknowledgeResponse response) {
        for (AcknowledgeResult result : response.getResultsList()) {
            var reason = ErrorReason.named(result.getError().getReason()).filter(ErrorReason::isRetriable);
            if (reason.isPresent()) {
                return Futures.failed(reason.get(), result.getError().getMessage());
            }
        }
        return CompletableFuture.allOf();
    }

    private CompletableFuture<AcknowledgeResponse> serveAcknowledge(
            RequestContext context, AcknowledgeRequest request, LongSupplier timeoutNanos) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(request.getGroup()));
            Failures.checkRange("the number of acknowledgements", request.getAcknowledgementsCount(), 0, MAX_RECORDS);
            return new Acknowledgements(shared, access, request, timeoutNanos).start();
        });
    }

    /** Serves {@link DeliveryPeers#acquire}. The other broker meters the client. */
    CompletableFuture<ReceiveResponse> acquireForPeer(long queueId, OptionalInt partition, Demand demand) {
        return routes.find(queueId)
                .thenCompose(route -> accessControl.serve(demand.context(), access -> {
                    mayRead(route.group(), route.topic()).verify(access);
                    return partition.isPresent()
                            ? route.acquire(partition.getAsInt(), demand, false)
                                    .thenCompose(records ->
                                            deliver(access, route, CompletableFuture.completedFuture(records)))
                            : deliver(access, route, route.receive(demand, 0, false));
                }));
    }

    /** Serves {@link DeliveryPeers#watch}. */
    CompletableFuture<?> watchForPeer(RequestContext context, long queueId, int waitMs) {
        return routes.find(queueId).thenCompose(route -> {
            CompletableFuture<Boolean> watch = route.watch(waitMs);
            context.onCancel(() -> watch.cancel(false));
            return watch;
        });
    }

    /** Serves {@link DeliveryPeers#undo}. */
    CompletableFuture<?> undoForPeer(long queueId, List<Delivery> deliveries) {
        return routes.find(queueId).thenCompose(route -> route.undo(deliveries, false));
    }

    CompletableFuture<QueueRoute> route(long queueId) {
        return routes.find(queueId);
    }

    /** Fails the waiting calls, which would delay a shutdown, and all later ones. */
    public void stop() {
        routes.stop();
    }
}

package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.api.ShareSession.Supply;
import dev.balsa.broker.queue.config.QueueKeys;
import dev.balsa.broker.queue.config.QueueOptions;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.broker.queue.leader.QueueRequest;
import dev.balsa.broker.queue.leader.QueueResult;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.common.error.ErrorReason;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One request of a share session. It asks the partitions that may have records in rounds, until a round yields some,
 * and watches the others. A partition with a backlog has a round to itself; others divide the request's bounds. All
 * acknowledgements start with the first round, so that a partition commits them together with its acquisition.
 */
final class ShareFetch {
    private static final int MAX_PARTITIONS_PER_ROUND = 16;
    private static final long COMMIT_TIMEOUT_MS = 10_000;

    /** Keeps a client that is over its quota from spinning. */
    private static final long MIN_QUOTA_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long MAX_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The progress of the request in one partition. */
    private static final class Part {
        final Partition id;
        Supply supply = Supply.NONE;
        boolean isNamed;
        List<QueueAck> unsentAcks = List.of();
        List<AcquiredRange> acquired = List.of();
        List<ByteBuffer> batches = List.of();

        @Nullable
        SharePartition target;

        @Nullable
        Failure ackFailure;

        @Nullable
        Failure fetchFailure;

        Part(Partition id) {
            this.id = id;
        }

        SharePartition target() {
            return Objects.requireNonNull(target);
        }

        long records() {
            return acquired.stream()
                    .mapToLong(range -> range.lastOffset() - range.firstOffset() + 1)
                    .sum();
        }

        long sizeBytes() {
            return batches.stream().mapToLong(ByteBuffer::remaining).sum();
        }

        /** If this fails, the locks expire. */
        void undo() {
            var _ = target().queues().undo(target().queueId(), acquired);
            acquired = List.of();
            batches = List.of();
        }
    }

    private final ShareFetchApi.Dependencies dependencies;
    private final Access access;
    private final ShareSession.Iteration iteration;
    private final ShareFetchApi.Request request;
    private final Quotas.Meter meter;
    private final StateQuota stateQuota;
    private final QueueRequest.Caller caller;
    private final long startNanos;
    private final CompletableFuture<ShareFetchApi.Response> response = new CompletableFuture<>();

    /** Guards all fields below. */
    private final SerialExecutor serial = new SerialExecutor(this::abort);

    private final Map<Partition, Part> parts = new LinkedHashMap<>();
    private final Deque<Part> ready = new ArrayDeque<>();
    private final Map<Part, Future<?>> watches = new LinkedHashMap<>();
    private final Map<Integer, CompletableFuture<?>> calls = new LinkedHashMap<>();
    private final List<Future<?>> timers = new ArrayList<>();
    private @Nullable AccessWatch accessWatch;
    /** Allows the current round to acquire a last delivery. */
    private LastDeliveries.@Nullable Reservation reservation;

    private int nextCall;
    private int acquisitions;
    private long acquiredBytes;
    private int lockMs;
    private boolean hasLastDelivery;
    private boolean mayWait;
    private boolean isWaitTimed;
    private boolean awaitsQuota;
    private boolean isFetching;
    private boolean needsReservation;
    private boolean awaitsOtherBrokers;

    ShareFetch(
            ShareFetchApi.Dependencies dependencies,
            Access access,
            ShareSession.Iteration iteration,
            ShareFetchApi.Request request) {
        this.dependencies = dependencies;
        this.access = access;
        this.iteration = iteration;
        this.request = request;
        this.meter = dependencies.quotas().meter(access.context(), Quota.Direction.FETCH);
        this.stateQuota = StateQuota.of(dependencies.quotas(), access.context());
        this.caller = stateQuota.caller(iteration.session().holder(), false);
        this.startNanos = dependencies.clock().nanos();
    }

    CompletableFuture<ShareFetchApi.Response> start() {
        step(() -> {
            schedule(
                    this::timeOut,
                    TimeUnit.MILLISECONDS.toNanos(request.bounds().maxWaitMs() + COMMIT_TIMEOUT_MS));
            request.added().forEach(partition -> part(partition).isNamed = true);
            request.acks().forEach((partition, acks) -> addAcks(part(partition), acks));
            if (!iteration.partitions().isEmpty()) {
                startFetching();
            }
            for (Part part : parts.values()) {
                if (!part.unsentAcks.isEmpty()) {
                    call(part, QueueRequest.acknowledge(part.target().queueId(), caller, part.unsentAcks));
                }
            }
        });
        return response;
    }

    private Part part(Partition partition) {
        return parts.computeIfAbsent(partition, this::resolve);
    }

    private Part resolve(Partition partition) {
        Part part = new Part(partition);
        try {
            Resource topic = Resource.topic(
                    SharePartition.topicOf(dependencies.metadata().image(), partition));
            part.fetchFailure = access.denialOfUnnamed(AclOperation.READ, topic, "this topic");
            if (part.fetchFailure == null) {
                part.target = SharePartition.find(dependencies, request.group(), partition);
            }
        } catch (FailureException e) {
            part.fetchFailure = e.failure();
        }
        return part;
    }

    private void addAcks(Part part, Result<List<QueueAck>> acks) {
        part.isNamed = true;
        if (part.target == null) {
            part.ackFailure = part.fetchFailure;
            return;
        }
        acks.match(valid -> part.unsentAcks = valid, failure -> part.ackFailure = failure);
        if (part.unsentAcks.stream().anyMatch(ack -> ack.type() == QueueAck.Type.RENEW)
                && !QueueOptions.of(
                                dependencies.metadata().image(), part.target().queue())
                        .allowsRenew()) {
            part.unsentAcks = List.of();
            part.ackFailure = Failure.of(
                    ErrorReason.STALE_RECEIPT,
                    "this group does not allow renewing locks; set its option share.renew.acknowledge.enable");
        }
    }

    private void startFetching() {
        isFetching = true;
        iteration.partitions().forEach((partition, supply) -> part(partition).supply = supply);
        mayWait = request.bounds().maxWaitMs() > 0 && parts.values().stream().allMatch(part -> part.target != null);
        for (Partition partition : iteration.partitions().keySet()) {
            Part part = part(partition);
            if (mayWait && part.supply == Supply.NONE && part.unsentAcks.isEmpty()) {
                watch(part);
            } else if (part.target != null) {
                ready.add(part);
            }
        }
        access.context().onCancel(() -> step(this::stopFetching));
        if (access.isRevocable()) {
            watchAccess();
        }
        awaitsQuota = meter.delayNanos() > 0 || stateQuota.meter().delayNanos() > 0;
        if (awaitsQuota) {
            long timeoutNanos = Math.max(waitNanos(), MIN_QUOTA_WAIT_NANOS);
            var arePaid = meter.awaitPaid(timeoutNanos)
                    .thenCombine(stateQuota.meter().awaitPaid(timeoutNanos), Boolean::logicalAnd);
            when(arePaid, (isPaid, _) -> {
                awaitsQuota = false;
                if (isPaid == null || !isPaid) {
                    stopFetching();
                }
            });
        }
        startRound();
    }

    /** A request that loses access returns no records, and the next one reports the denial. */
    private void watchAccess() {
        List<Resource> topics = parts.values().stream()
                .filter(part -> part.target != null)
                .map(part -> Resource.topic(part.target().topic()))
                .distinct()
                .toList();
        AccessWatch.Check check = current -> {
            current.require(AclOperation.READ, Resource.group(request.group()));
            for (Resource topic : topics) {
                current.require(AclOperation.READ, topic);
            }
        };
        accessWatch = dependencies.access().watch(access, check, _ -> step(this::stopFetching));
    }

    private void watch(Part part) {
        var watch = part.target()
                .queues()
                .watch(part.target().queueId(), request.bounds().maxRecords());
        watches.put(part, watch);
        when(watch, (_, thrown) -> {
            if (watches.remove(part) == null) {
                return;
            }
            if (thrown == null) {
                expect(part, Supply.SOME);
                ready.add(part);
            } else {
                part.fetchFailure = Futures.failure(thrown);
                onNothing(part);
            }
        });
    }

    private void expect(Part part, Supply supply) {
        part.supply = supply;
        iteration.session().expect(part.id, supply);
    }

    private void startRound() {
        if (acquisitions > 0 || awaitsQuota || awaitsOtherBrokers || ready.isEmpty()) {
            return;
        }
        if (!iteration.isCurrent()) {
            stopFetching();
            return;
        }
        if (dependencies.lastDeliveries().isPaused(iteration.session().member())) {
            retryLater();
        } else if (needsReservation) {
            reserveMember();
        } else {
            acquire(null);
        }
    }

    private void reserveMember() {
        awaitsOtherBrokers = true;
        var reserved = dependencies
                .lastDeliveries()
                .reserve(iteration.session(), SharePartition.otherLeaders(dependencies, request.group()), lockMs);
        when(reserved, (granted, _) -> {
            awaitsOtherBrokers = false;
            if (granted == null) {
                retryLater();
            } else if (!ready.isEmpty()) {
                needsReservation = false;
                acquire(granted);
            }
        });
    }

    private void retryLater() {
        long elapsedNanos = dependencies.clock().nanos() - startNanos;
        long leftNanos = waitNanos() - elapsedNanos;
        if (leftNanos <= 0) {
            stopFetching();
        } else {
            awaitsOtherBrokers = true;
            long delayNanos = Math.clamp(elapsedNanos / 2, MIN_RETRY_NANOS, MAX_RETRY_NANOS);
            schedule(() -> awaitsOtherBrokers = false, Math.min(delayNanos, leftNanos));
        }
    }

    private void acquire(LastDeliveries.@Nullable Reservation granted) {
        reservation = granted;
        QueueRequest.Caller acquirer = granted == null
                        && ShareWait.mayUseOtherBrokers(
                                iteration, dependencies.metadata().image())
                ? caller.deferringLast()
                : caller;
        ShareFetchApi.Bounds bounds = request.bounds();
        List<Part> round = new ArrayList<>(List.of(ready.remove()));
        int width =
                round.getFirst().supply == Supply.BACKLOG ? 1 : Math.min(MAX_PARTITIONS_PER_ROUND, bounds.maxRecords());
        while (round.size() < width && !ready.isEmpty() && ready.element().supply != Supply.BACKLOG) {
            round.add(ready.remove());
        }
        acquisitions = round.size();
        int maxRecords = bounds.maxRecords() / acquisitions;
        int maxBytes = Math.max(1, meter.limit(bounds.maxBytes()) / acquisitions);
        var mode = bounds.isRecordLimit() || acquisitions > 1
                ? QueueRequest.Mode.RECORD_LIMIT
                : QueueRequest.Mode.WHOLE_BATCHES;
        for (Part part : round) {
            call(
                    part,
                    new QueueRequest(part.target().queueId(), acquirer, part.unsentAcks, maxRecords, maxBytes, mode));
        }
    }

    private void call(Part part, QueueRequest sent) {
        part.unsentAcks = List.of();
        CompletableFuture<QueueResult> call = part.target().queues().acknowledgeAndAcquire(sent);
        int number = nextCall++;
        calls.put(number, call);
        when(call, (result, thrown) -> {
            calls.remove(number);
            if (result != null) {
                lockMs = lockMs == 0 ? result.lockMs() : Math.min(lockMs, result.lockMs());
            }
            if (!sent.acks().isEmpty()) {
                part.ackFailure = result == null ? Futures.failure(thrown) : firstFailure(result);
            }
            if (sent.maxRecords() > 0) {
                acquisitions--;
                part.fetchFailure = result == null ? Futures.failure(thrown) : result.acquireFailure();
                if (result != null && result.attempt() == QueueResult.Attempt.DEFERRED) {
                    onDeferred(part);
                } else if (result == null || result.acquired().isEmpty()) {
                    onNothing(part);
                } else {
                    onRecords(part, sent, result);
                }
            }
        });
    }

    private static @Nullable Failure firstFailure(QueueResult result) {
        Map<Integer, Failure> failures = result.ackFailures();
        return failures.isEmpty() ? null : failures.get(Collections.min(failures.keySet()));
    }

    /** The partition gets a round to itself, also in later requests, so that the others cannot starve it. */
    private void onDeferred(Part part) {
        expect(part, Supply.BACKLOG);
        needsReservation = true;
        if (isFetching) {
            ready.addFirst(part);
        }
    }

    private void onNothing(Part part) {
        expect(part, Supply.NONE);
        if (part.fetchFailure != null) {
            // The error ends the wait. If it lasts, the watches might never have time to fire.
            ready.addAll(watches.keySet());
            stopWaiting();
        } else if (mayWait) {
            watch(part);
        }
    }

    private void onRecords(Part part, QueueRequest sent, QueueResult result) {
        part.acquired = result.acquired();
        part.batches = result.batches();
        long bytes = part.sizeBytes();
        expect(part, part.records() >= sent.maxRecords() || bytes >= sent.maxBytes() ? Supply.BACKLOG : Supply.SOME);
        stopFetching();
        boolean isLastDelivery = result.attempt() != QueueResult.Attempt.NOT_LAST;
        if (isLastDelivery && !hasLastDelivery) {
            // The consumer may fail the whole response because of another partition's record.
            parts.values().stream()
                    .filter(other -> other != part && !other.acquired.isEmpty())
                    .forEach(Part::undo);
            acquiredBytes = 0;
        }
        if (hasLastDelivery
                || (acquiredBytes > 0
                        && acquiredBytes + bytes > request.bounds().maxBytes())) {
            part.undo();
        } else if (access.context().memory().reserveResponse(bytes)) {
            acquiredBytes += bytes;
            hasLastDelivery = isLastDelivery;
        } else {
            part.undo();
            part.fetchFailure = FetchApi.responseMemoryExhausted();
        }
    }

    private void stopWaiting() {
        mayWait = false;
        watches.values().forEach(watch -> watch.cancel(false));
        watches.clear();
    }

    private void stopFetching() {
        isFetching = false;
        stopWaiting();
        ready.clear();
    }

    private void timeOut() {
        stopFetching();
        FailureException timeout = new FailureException(
                ErrorReason.COMMIT_TIMEOUT,
                "the partition has not committed the request in time; repeat it, and see `balsa cluster health`");
        calls.values().forEach(call -> call.completeExceptionally(timeout));
    }

    private <T extends @Nullable Object> void when(
            CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> action) {
        var _ = future.whenComplete((value, thrown) -> step(() -> action.accept(value, thrown)));
    }

    private void schedule(Runnable action, long delayNanos) {
        timers.add(dependencies.timer().schedule(() -> step(action), delayNanos, TimeUnit.NANOSECONDS));
    }

    private void step(Runnable action) {
        serial.execute(() -> {
            if (!response.isDone()) {
                action.run();
                advance();
            }
        });
    }

    private void advance() {
        startRound();
        if (!iteration.partitions().isEmpty()
                && ready.isEmpty()
                && acquisitions == 0
                && !needsReservation
                && !hasLastDelivery) {
            // Another member may have got the last delivery for which this one was reserved.
            dependencies.lastDeliveries().abandon(iteration.session().member());
        }
        if (calls.isEmpty() && ready.isEmpty() && !mayWait) {
            respond();
        } else if (mayWait && !isWaitTimed && !watches.isEmpty()) {
            isWaitTimed = true;
            schedule(this::stopWaiting, waitNanos() - (dependencies.clock().nanos() - startNanos));
        }
    }

    private long waitNanos() {
        return ShareWait.nanos(
                iteration, request.bounds(), dependencies.metadata().image(), startNanos);
    }

    private void respond() {
        boolean mayDeliver = !access.context().isCancelled() && (accessWatch == null || !accessWatch.isRevoked());
        List<ShareFetchApi.Outcome> outcomes = new ArrayList<>();
        for (Part part : parts.values()) {
            if (!part.acquired.isEmpty()) {
                if (mayDeliver && deliver(part)) {
                    meter.charge(part.sizeBytes());
                    dependencies.router().observer().onFetched(part.target().topic(), part.batches);
                } else {
                    part.undo();
                }
            }
            if (part.isNamed || part.fetchFailure != null || !part.acquired.isEmpty()) {
                outcomes.add(new ShareFetchApi.Outcome(
                        part.id, part.ackFailure, part.fetchFailure, part.acquired, part.batches));
            }
        }
        if (lockMs == 0) {
            lockMs = ShareOptions.get(dependencies.metadata().image(), request.group(), QueueKeys.LOCK_MS);
        }
        cleanUp();
        response.complete(new ShareFetchApi.Response(outcomes, lockMs));
    }

    private boolean deliver(Part part) {
        ShareSession session = iteration.session();
        long nowNanos = dependencies.clock().nanos();
        return dependencies
                .lastDeliveries()
                .deliver(
                        session.member(),
                        hasLastDelivery ? reservation : null,
                        () -> session.deliver(iteration, part.id, part.records(), lockMs, nowNanos));
    }

    private void abort(Throwable thrown) {
        response.completeExceptionally(
                thrown instanceof RejectedExecutionException
                        ? Failures.noLeader("this broker is stopping").toException()
                        : thrown);
        timeOut();
        cleanUp();
    }

    private void cleanUp() {
        timers.forEach(timer -> timer.cancel(false));
        if (accessWatch != null) {
            accessWatch.close();
        }
    }
}

package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pipelined stream of produce requests. Results are sent in write order per partition. After a write fails,
 * later writes to its partition are rejected until the client resumes it. Writes are never forwarded.
 *
 * <p>The session applies backpressure: it asks for the next request only while its in-flight bytes are below a
 * limit, the client reads its responses and its principal is within its quota. Unread responses retain no batches.
 *
 * <p>Requests are validated on the submitting thread, except for compressed batches. All mutable state is confined to a
 * serial executor.
 */
public final class ProduceSession {
    private static final Logger LOG = LoggerFactory.getLogger(ProduceSession.class);
    private static final long MAX_IN_FLIGHT_BYTES = 4 << 20;
    private static final int MAX_WRITES = 4_096;
    private static final int MAX_PARTITIONS = 10_000;
    /** Estimated size of the state per partition, excluding the topic name. */
    private static final long PARTITION_BYTES = 512;
    /** Estimated size of a queued result. */
    private static final long RESULT_BYTES = 256;

    private static final String REOPEN =
            "; the outcome of in-flight batches is unknown, so open a new stream and retry them";
    /** The front end's side of a session. Calls are never concurrent and must not block. */
    public interface Client {
        /** Permits one more call of {@link ProduceSession#submit}. */
        void requestNext();
        /** Sends some or all results of one request. */
        void send(long correlationId, List<WriteResult> results);
    }

    /** @param index the position of the write in its request */
    public record WriteResult(int index, PartitionId partition, Result<ProduceOutcome.Appended> result) {}
    /** A request stays charged to the budget until all of its writes have completed. */
    private static final class InFlight {
        private final long correlationId;
        private final long sizeBytes;
        private final Acks acks;
        private final long deadlineNanos;
        private final boolean charged;
        private int pendingWrites;

        InFlight(long correlationId, ProduceApi.Request request, long deadlineNanos, boolean charged) {
            this.correlationId = correlationId;
            this.sizeBytes = request.sizeBytes();
            this.acks = request.acks();
            this.deadlineNanos = deadlineNanos;
            this.charged = charged;
            this.pendingWrites = request.writes().size();
        }
    }

    private record Response(InFlight request, WriteResult result) {}

    private final PartitionRouter router;
    private final WriteValidation validation;
    private final TaskSequence sequence;
    private final ByteBudget budget;
    private final MonotonicClock clock;
    private final AccessControl accessControl;
    private final Quotas.Meter meter;

    private final ProduceStreamWatch watch;

    private final RequestContext context;
    private final ResponseStream stream;
    private final Client client;
    private final SerialExecutor serial = new SerialExecutor(this::fail);
    private final Map<PartitionId, ResponseOrder<Response>> partitions = new HashMap<>();
    private final ArrayDeque<Response> outgoing = new ArrayDeque<>();

    private boolean flushScheduled;
    private boolean requested = true;
    private boolean halfClosed;
    private boolean closed;
    private long inFlightBytes;
    private long unreadBytes;
    private int unsentResults;

    ProduceSession(
            PartitionRouter router,
            WriteValidation validation,
            ByteBudget budget,
            MonotonicClock clock,
            AccessControl accessControl,
            Quotas.Meter meter,
            RequestContext context,
            ResponseStream stream,
            Client client) {
        this.router = router;
        this.validation = validation;
        this.sequence = validation.newSequence(context);
        this.budget = budget;
        this.clock = clock;
        this.accessControl = accessControl;
        this.meter = meter;
        this.watch = new ProduceStreamWatch(accessControl, context, this::revoke);
        this.context = context;
        this.stream = stream;
        this.client = client;
        stream.onReady(() -> serial.execute(this::flush));
        context.onCancel(this::cancel);
        requestWithinQuota();
    }

    /**
     * Submits the next request. Calls must not be concurrent. If this throws, the caller must {@link #abort} the
     * session.
     *
     * @throws FailureException {@code INVALID_REQUEST}, or as {@link AccessControl#of}
     */
    public void submit(long correlationId, ProduceApi.Request request) throws FailureException {
        Access access = accessControl.of(context);
        request.validate(MAX_WRITES);
        watch.onRequest(request.writes().stream().map(write -> write.partition().topic()));
        long deadlineNanos = clock.nanos() + request.timeoutNanos(context);
        boolean charged = budget.tryAcquire(context.memory().produceShare(), request.sizeBytes());
        InFlight inFlight = new InFlight(correlationId, request, deadlineNanos, charged);
        List<WriteValidation.Prepared> prepared =
                new ArrayList<>(request.writes().size());
        try {
            RequestRegistration registration = validation.newRegistration(request, router, access);
            for (ProduceApi.Write write : request.writes()) {
                Failure denial = request.denial(access, write.partition().topic());

                prepared.add(
                        denial == null
                                ? prepare(inFlight, write.chargedTo(meter, write.resume()), registration)
                                : WriteValidation.misrouted(denial));
            }
        } catch (RuntimeException e) {
            release(inFlight);
            throw e;
        }
        serial.execute(() -> admit(inFlight, request.writes(), prepared));
    }

    /** Signals the end of the requests. The stream completes after the last result. */
    public void halfClose() {
        serial.execute(() -> {
            halfClosed = true;
            flush();
        });
    }

    /** Fails the stream. In-flight writes continue, but their results are discarded. */
    public void abort(Throwable error) {
        serial.execute(() -> fail(error));
    }

    /** Signals that the client is gone. In-flight writes continue, but their results are discarded. */
    public void cancel() {
        serial.execute(() -> {
            closed = true;
            flush();
        });
    }

    private WriteValidation.Prepared prepare(
            InFlight request, ProduceApi.Write write, @Nullable RequestRegistration registration) {
        PartitionReplica replica;
        try {
            replica = router.localLeader(write.partition());
        } catch (FailureException e) {
            return WriteValidation.misrouted(e.failure());
        }
        return request.charged
                ? validation.prepare(write, replica, request.acks, request.deadlineNanos, registration)
                : WriteValidation.rejected(replica, ProduceApi.overBudget(), request.deadlineNanos);
    }

    private void admit(InFlight request, List<ProduceApi.Write> writes, List<WriteValidation.Prepared> prepared) {
        requested = false;
        if (closed) {
            release(request);
            return;
        }
        inFlightBytes += request.sizeBytes;
        unsentResults += writes.size();
        for (int i = 0; i < writes.size(); i++) {
            PartitionId partition = writes.get(i).partition();
            ResponseOrder<Response> order = track(partition);
            if (order == null) {
                // This write and the following ones are never started.
                unsentResults -= writes.size() - i;
                completeWrites(request, writes.size() - i);
                fail(tooManyPartitions().toException());
                return;
            }
            int index = i;
            ResponseOrder.Slot<Response> slot = order.open();
            prepared.get(i)
                    .start(
                            sequence,
                            order.queue(),
                            outcome -> serial.execute(() -> {
                                completeWrites(request, 1);
                                if (outcome instanceof ProduceOutcome.Rejected(Failure failure)) {
                                    router.observer().onProduceError(failure.reason());
                                }
                                WriteResult result =
                                        new WriteResult(index, partition, ProduceApi.result(outcome, router));
                                order.complete(slot, new Response(request, result), outgoing::add);
                                scheduleFlush();
                            }));
        }
        maybeRequestNext();
    }

    /** Returns the partition's state, or null if the session cannot track another partition. */
    private @Nullable ResponseOrder<Response> track(PartitionId partition) {
        ResponseOrder<Response> order = partitions.get(partition);
        if (order == null
                && partitions.size() < MAX_PARTITIONS
                && context.memory().reserve(PARTITION_BYTES + partition.topic().length())) {
            order = new ResponseOrder<>();
            partitions.put(partition, order);
        }
        return order;
    }

    private Failure tooManyPartitions() {
        return partitions.size() >= MAX_PARTITIONS
                ? Failures.invalid("a stream can write to at most " + MAX_PARTITIONS + " partitions; open another one")
                : Failures.throttled("this broker has no memory to track another partition of this stream" + REOPEN);
    }

    /** Flushes after the tasks already queued, so that writes that complete together share a response. */
    private void scheduleFlush() {
        if (!flushScheduled) {
            flushScheduled = true;
            serial.execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }

    private void flush() {
        while (!outgoing.isEmpty() && (closed || stream.isReady())) {
            InFlight request = outgoing.element().request();
            List<WriteResult> results = new ArrayList<>();
            while (!outgoing.isEmpty() && outgoing.element().request() == request) {
                results.add(outgoing.remove().result());
            }
            unsentResults -= results.size();
            if (!closed) {
                client.send(request.correlationId, results);
            }
        }
        if (!closed && halfClosed && unsentResults == 0) {
            closed = true;
            stream.complete();
        }
        chargeUnreadResults();
        maybeRequestNext();
    }

    private void chargeUnreadResults() {
        if (outgoing.isEmpty()) {
            if (unreadBytes > 0) {
                context.memory().release(unreadBytes);
                unreadBytes = 0;
            }
            if (!closed) {
                stream.setStalled(false);
            }
            return;
        }
        stream.setStalled(true);
        long extraBytes = outgoing.size() * RESULT_BYTES - unreadBytes;
        if (extraBytes > 0 && !context.memory().reserve(extraBytes)) {
            fail(Failures.throttled(
                            "this broker has no memory for more responses that the client does not read" + REOPEN)
                    .toException());
            return;
        }
        unreadBytes += Math.max(0, extraBytes);
    }

    private void completeWrites(InFlight request, int writes) {
        request.pendingWrites -= writes;
        if (request.pendingWrites == 0) {
            inFlightBytes -= request.sizeBytes;
            release(request);
        }
    }

    private void maybeRequestNext() {
        boolean clientReads = outgoing.isEmpty() || stream.isReady();
        boolean hasCapacity = inFlightBytes < MAX_IN_FLIGHT_BYTES && unsentResults < MAX_WRITES;
        if (!closed && !requested && !halfClosed && clientReads && hasCapacity) {
            requested = true;
            requestWithinQuota();
        }
    }

    private void revoke(Failure failure) {
        serial.execute(() -> {
            if (!closed) {
                fail(failure.toException());
            }
        });
    }

    private void requestWithinQuota() {
        if (meter.delayNanos() == 0) {
            client.requestNext();
            return;
        }
        var _ = meter.awaitPaid(Long.MAX_VALUE)
                .thenAccept(isPaid -> serial.execute(() -> {
                    if (isPaid && !closed) {
                        client.requestNext();
                    }
                }));
    }

    private void release(InFlight request) {
        if (request.charged) {
            budget.release(context.memory().produceShare(), request.sizeBytes);
        }
    }

    private void fail(Throwable error) {
        if (closed) {
            LOG.warn("Error in a produce stream that is already closed", error);
        } else {
            closed = true;
            // The stream's error is the only response to in-flight writes, and those may still be committed.
            stream.fail(
                    unsentResults > 0 && error instanceof FailureException expected
                            ? expected.failure().withOutcomeUnknown().toException()
                            : error);
            stream.setStalled(true);
        }
        flush();
    }
}

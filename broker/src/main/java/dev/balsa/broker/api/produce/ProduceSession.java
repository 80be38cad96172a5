package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.common.concurrent.SerialExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pipelined stream of produce requests. Results are sent in write order per partition. After a write fails,
 * later writes to its partition are rejected until the client resumes it.
 *
 * <p>The produce session applies backpressure: it asks for the next request only while its in-flight bytes are below a
 * limit, the client reads its responses and its principal is within its quota. Unread responses retain no batches.
 *
 * <p>Requests are validated on the submitting thread, except for compressed batches. All mutable state is confined to a
 * serial executor.
 */
public final class ProduceSession {
    private static final Logger LOG = LoggerFactory.getLogger(ProduceSession.class);
    private static final long MAX_IN_FLIGHT_BYTES = 4 << 20;
    private static final int MAX_UNSENT_RESULTS = 4_096;
    private static final int MAX_PARTITIONS = 10_000;
    /** Estimated size of the state per partition, excluding the topic name. */
    private static final long PARTITION_BYTES = 512;
    /** Estimated size of a queued result. */
    private static final long RESULT_BYTES = 256;

    private static final String REOPEN =
            "; the outcome of in-flight batches is unknown, so open a new stream and retry them";
    /** The front end's side of a produce session. Calls are never concurrent and must not block. */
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
        private final boolean charged;
        private int pendingWrites;

        InFlight(long correlationId, ProduceApi.Request request, boolean charged) {
            this.correlationId = correlationId;
            this.sizeBytes = request.sizeBytes();
            this.charged = charged;
            this.pendingWrites = request.writes().size();
        }
    }

    private record Response(InFlight request, WriteResult result) {}

    private final WritePath path;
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
    /** Whether a forwarded or intercepted request is incomplete. No other request or response may pass it. */
    private boolean exclusive;

    private boolean halfClosed;
    private boolean closed;
    private long inFlightBytes;
    private long unreadBytes;
    private int unsentResults;

    ProduceSession(
            WritePath path,
            AccessControl accessControl,
            Quotas.Meter meter,
            RequestContext context,
            ResponseStream stream,
            Client client) {
        this.path = path;
        this.accessControl = accessControl;
        this.meter = meter;
        this.watch = new ProduceStreamWatch(accessControl, context, failure -> lose(failure.toException()));
        this.context = context;
        this.stream = stream;
        this.client = client;
        stream.onReady(() -> serial.execute(this::flush));
        path.onAdmitted(() -> serial.execute(this::maybeRequestNext));
        context.onCancel(this::cancel);
        requestWithinQuota();
    }

    /**
     * Submits the next request. Calls must not be concurrent. If this throws, the caller must {@link #abort} the
     * produce session.
     *
     * @param forwarding null to reject the writes for other leaders. Otherwise, which must then hold for all requests
     *     of the session, it creates topics and forwards writes as {@link ProduceApi#produce} does. It then serves one
     *     request at a time, which keeps the writes of a partition in order even if its leader changes.
     * @throws FailureException {@code INVALID_REQUEST}, or as {@link AccessControl#of}
     */
    public void submit(
            long correlationId,
            ProduceApi.Request request,
            @Nullable Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding)
            throws FailureException {
        Access access = accessControl.of(context);
        request.validate();
        watch.onRequest(request.writes().stream().map(write -> write.partition().topic()));

        InFlight inFlight = new InFlight(correlationId, request, path.charge(request.sizeBytes()));
        if (forwarding != null || path.isIntercepted()) {
            serial.execute(() -> exclusive = true);
            var _ = path.prepareLater(access, request, inFlight.charged, forwarding != null, forwarding, this::lose)
                    .thenAccept(prepared -> serial.execute(() -> admit(inFlight, request.writes(), prepared)))
                    .exceptionally(thrown -> {
                        release(inFlight);
                        lose(Futures.cause(thrown));
                        return null;
                    });
            return;
        }
        try {
            List<WriteValidation.Prepared> prepared = path.prepare(
                    access, request, InjectedError.NONE, path.deadlineNanos(request), inFlight.charged, null);
            serial.execute(() -> admit(inFlight, request.writes(), prepared));
        } catch (RuntimeException e) {
            release(inFlight);
            throw e;
        }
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

    /** Signals that the client is gone. Admitted writes continue, but their results are discarded. */
    public void cancel() {
        serial.execute(() -> {
            closed = true;
            flush();
        });
    }

    private void admit(InFlight request, List<ProduceApi.Write> writes, List<WriteValidation.Prepared> prepared) {
        requested = false;
        for (int i = 0; i < writes.size() && !closed; i++) {
            track(writes.get(i).partition());
        }
        if (closed) {
            release(request);
            return;
        }
        inFlightBytes += request.sizeBytes;
        unsentResults += writes.size();
        for (int i = 0; i < writes.size(); i++) {
            int index = i;
            PartitionId partition = writes.get(i).partition();
            ResponseOrder<Response> order = Objects.requireNonNull(partitions.get(partition));
            ResponseOrder.Slot<Response> slot = order.open();
            path.start(
                    prepared.get(i),
                    order.queue(),
                    outcome -> serial.execute(() -> {
                        completeWrite(request);
                        WriteResult result = new WriteResult(index, partition, path.report(outcome));
                        order.complete(slot, new Response(request, result), outgoing::add);
                        scheduleFlush();
                    }));
        }
        maybeRequestNext();
    }

    /** Creates the partition's state, or fails the stream if the produce session cannot track another partition. */
    private void track(PartitionId partition) {
        if (partitions.containsKey(partition)) {
            return;
        }
        if (partitions.size() >= MAX_PARTITIONS) {
            fail(FailureException.invalid(
                    "a stream can write to at most " + MAX_PARTITIONS + " partitions; open another one"));
        } else if (context.memory().reserve(PARTITION_BYTES + partition.topic().length())) {
            partitions.put(partition, new ResponseOrder<>());
        } else {
            fail(Failures.throttled("this broker has no memory to track another partition of this stream" + REOPEN)
                    .toException());
        }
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
        if (exclusive && !closed) {
            return;
        }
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

    private void completeWrite(InFlight request) {
        if (--request.pendingWrites == 0) {
            inFlightBytes -= request.sizeBytes;
            exclusive = false;
            release(request);
        }
    }

    private void maybeRequestNext() {
        boolean clientReads = outgoing.isEmpty() || stream.isReady();
        boolean hasCapacity = !exclusive && inFlightBytes < MAX_IN_FLIGHT_BYTES && unsentResults < MAX_UNSENT_RESULTS;
        if (!closed && !requested && !halfClosed && clientReads && hasCapacity && !path.isBackedUp()) {
            requested = true;
            requestWithinQuota();
        }
    }

    /** Fails the stream, unless it has ended already. */
    private void lose(Throwable error) {
        serial.execute(() -> {
            if (!closed) {
                fail(error);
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
            path.release(request.sizeBytes);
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

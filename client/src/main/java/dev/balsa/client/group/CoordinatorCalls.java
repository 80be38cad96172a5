package dev.balsa.client.group;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.StallLog;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to a group or transaction coordinator, rediscovering it when it moves or stops responding. Confined to
 * one thread, which also receives the results.
 */
public final class CoordinatorCalls {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorCalls.class);

    /** The policy for retriable errors. */
    public enum Retry {
        /** Report the error. */
        NEVER,
        /** Retry until the deadline; for idempotent requests. */
        UNTIL_DEADLINE
    }

    private final UnaryCalls calls;
    private final CoordinatorCache coordinator;
    private final CoordinatorFinder finder;
    private final CoordinatorKey key;
    private final Backoff backoff;
    private final long requestTimeoutMs;
    private final List<PendingCall<?, ?>> pending = new ArrayList<>();
    private final StallLog stalls = new StallLog(LOG);

    /**
     * @param calls must deliver results on the owner thread
     * @param brokers candidates for FindCoordinator, in order of preference; must be thread-safe
     */
    public CoordinatorCalls(
            UnaryCalls calls,
            CoordinatorCache coordinator,
            CoordinatorKey key,
            Supplier<? extends Collection<String>> brokers,
            Backoff backoff,
            long requestTimeoutMs) {
        this.calls = calls;
        this.coordinator = coordinator;
        this.finder = new CoordinatorFinder(calls, coordinator, key, brokers, backoff);
        this.key = key;
        this.backoff = backoff;
        this.requestTimeoutMs = requestTimeoutMs;
    }

    private static final class PendingCall<Q, R> {
        private final MethodDescriptor<Q, R> method;
        private final Q request;
        private final long deadlineMs;
        private final int holdMs;
        private final Retry retry;
        private final UnaryCalls.Receiver<R> receiver;
        private @Nullable Leader sentTo;
        private long sentAtMs;
        private int attempts;
        private int failures;
        private long notBeforeMs;
        private @Nullable BrokerFailure lastFailure;

        PendingCall(
                MethodDescriptor<Q, R> method,
                Q request,
                long deadlineMs,
                int holdMs,
                Retry retry,
                UnaryCalls.Receiver<R> receiver) {
            this.method = method;
            this.request = request;
            this.deadlineMs = deadlineMs;
            this.holdMs = holdMs;
            this.retry = retry;
            this.receiver = receiver;
        }
    }

    /**
     * Queues a request for the next {@link #step}. The result is delivered exactly once.
     *
     * @param deadlineMs on the clock passed to {@link #step}
     * @param holdMs the request's long-poll duration
     */
    public <Q, R> void start(
            MethodDescriptor<Q, R> method,
            Q request,
            long deadlineMs,
            int holdMs,
            Retry retry,
            UnaryCalls.Receiver<R> receiver) {
        pending.add(new PendingCall<>(method, request, deadlineMs, holdMs, retry, receiver));
    }

    /** Returns the id of the consumer's cluster; empty while it is unknown. */
    String clusterId() {
        return coordinator.cluster().id();
    }

    /** Returns the last failure of the discovery, or else of the oldest pending request; null if there is none. */
    public @Nullable BrokerFailure lastFailure() {
        BrokerFailure discovery = finder.lastFailure();
        return discovery != null || pending.isEmpty() ? discovery : pending.get(0).lastFailure;
    }

    /** Sends, retries and expires requests. Returns the next wakeup time. */
    public long step(long nowMs) {
        long nextMs = Long.MAX_VALUE;
        BrokerFailure rejection = finder.takeRejection();
        // Iterate over a copy: receivers may start new calls.
        for (PendingCall<?, ?> call : List.copyOf(pending)) {
            nextMs = Math.min(nextMs, step(call, rejection, nowMs));
        }
        return Math.min(nextMs, finder.step(nowMs));
    }

    private <Q, R> long step(PendingCall<Q, R> call, @Nullable BrokerFailure rejection, long nowMs) {
        if (rejection != null && call.sentTo == null) {
            complete(call, new Outcome.Failed<>(rejection));
            return nowMs;
        }
        if (nowMs >= call.deadlineMs) {
            complete(call, new Outcome.Failed<>(expired(call)));
            return nowMs;
        }
        Leader sentTo = call.sentTo;
        if (sentTo != null) {
            return Math.min(call.deadlineMs, checkOverdue(call, sentTo, nowMs));
        }
        if (call.notBeforeMs > nowMs) {
            return Math.min(call.deadlineMs, call.notBeforeMs);
        }
        Leader leader = coordinator.reachable(nowMs);
        if (leader == null) {
            stalls.onStalled(key.subject(), coordinator.endpoint(), finder.lastFailure(), nowMs);
            finder.requestLookup();
            long retryAtMs = coordinator.unreachableUntilMs();
            return retryAtMs > nowMs ? Math.min(call.deadlineMs, retryAtMs) : call.deadlineMs;
        }
        send(call, leader, nowMs);
        return Math.min(call.deadlineMs, nowMs + call.holdMs + Connection.OVERDUE_MS);
    }

    private <Q, R> void send(PendingCall<Q, R> call, Leader leader, long nowMs) {
        call.sentTo = leader;
        call.sentAtMs = nowMs;
        int attempt = ++call.attempts;
        long timeoutMs = Math.min(call.deadlineMs - nowMs, call.holdMs + requestTimeoutMs);
        if (calls.network().isUnreachable(leader.endpoint())) {
            // A forwarded call would not reveal a new coordinator.
            finder.requestLookup();
        }
        calls.start(calls.network().route(leader.endpoint()), call.method, call.request, timeoutMs, outcome -> {
            if (call.attempts == attempt && call.sentTo != null && pending.contains(call)) {
                onResponse(call, leader, outcome);
            }
        });
    }

    /** Abandons an overdue request once a newer coordinator is known. */
    private <Q, R> long checkOverdue(PendingCall<Q, R> call, Leader sentTo, long nowMs) {
        long suspectMs = call.sentAtMs + call.holdMs + Connection.OVERDUE_MS;
        if (nowMs < suspectMs) {
            return suspectMs;
        }
        if (coordinator.isSuperseded(sentTo)) {
            onFailure(
                    call,
                    sentTo,
                    BrokerFailure.ofClient(
                            Status.Code.UNAVAILABLE,
                            "broker " + sentTo.brokerId() + " did not respond and is no longer the coordinator"),
                    nowMs);
            return nowMs;
        }
        stalls.onStalled(key.subject(), sentTo.endpoint(), null, nowMs);
        finder.requestLookup();
        return nowMs + Connection.OVERDUE_MS;
    }

    private <Q, R> void onResponse(PendingCall<Q, R> call, Leader leader, Outcome<R> outcome) {
        if (outcome instanceof Outcome.Failed<R> failure) {
            onFailure(call, leader, failure.failure(), call.sentAtMs);
        } else {
            stalls.onProgress(key.subject(), call.sentAtMs);
            complete(call, outcome);
        }
    }

    private <Q, R> void onFailure(PendingCall<Q, R> call, Leader leader, BrokerFailure failure, long nowMs) {
        call.sentTo = null;
        call.failures++;
        call.lastFailure = failure;
        if (failure.isRetriable()) {
            stalls.onStalled(key.subject(), leader.endpoint(), failure, nowMs);
            Leader hint = failure.hint();
            boolean coordinatorChanged = (hint != null && coordinator.update(hint)) || coordinator.isSuperseded(leader);
            if (!coordinatorChanged) {
                coordinator.markUnreachable(
                        leader, nowMs + Math.max(failure.retryAfterMs(), backoff.delayMs(call.failures)));
                finder.requestLookup();
            }
        }
        if (!failure.isRetriable() || call.retry == Retry.NEVER) {
            complete(call, new Outcome.Failed<>(failure));
        }
    }

    private BrokerFailure expired(PendingCall<?, ?> call) {
        BrokerFailure last = call.lastFailure;
        return BrokerFailure.ofClient(
                Status.Code.DEADLINE_EXCEEDED,
                key.role() + " " + (call.attempts == 0 ? "was not found" : "did not respond") + " in time"
                        + (last == null ? "" : "; last failure: " + last.reasonName() + ", " + last.message()));
    }

    private <Q, R> void complete(PendingCall<Q, R> call, Outcome<R> outcome) {
        if (pending.remove(call)) {
            call.receiver.onComplete(outcome);
        }
    }
}

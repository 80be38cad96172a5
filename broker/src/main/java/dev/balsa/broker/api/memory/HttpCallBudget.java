package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the calls of the HTTP API, each of which takes one of the listener's 256 connections. Long polls and streams
 * leave room for short calls, and all calls leave room for probes and scrapes. Thread-safe.
 */
public final class HttpCallBudget {
    public static final int MAX_CALLS = 192;
    public static final int MAX_WAITING_CALLS = 128;

    private static final int SMALL_BODY_BYTES = 16 << 10;
    private static final long RETRY_MS = 500;

    /** Parses a request and passes it to its service. */
    public interface Decoding {
        void run() throws FailureException;
    }

    private final ConnectionBudget connections;
    private final Semaphore calls = new Semaphore(MAX_CALLS);
    private final Semaphore waitingCalls = new Semaphore(MAX_WAITING_CALLS);
    private final Rejections rejections = new Rejections();
    private final Lock largeBodies = new ReentrantLock(true);

    public HttpCallBudget(ConnectionBudget connections) {
        this.connections = connections;
    }

    /** @throws FailureException {@code THROTTLED} at the limit */
    public Permit acquire() throws FailureException {
        if (!calls.tryAcquire()) {
            rejections.count(Limit.HTTP_CALLS);
            throw throttled(Limit.HTTP_CALLS, MAX_CALLS + " HTTP calls");
        }
        return new Permit();
    }

    public List<LimitUsage> limits() {
        return List.of(
                rejections.usage(Limit.HTTP_CALLS, MAX_CALLS - calls.availablePermits(), MAX_CALLS),
                rejections.usage(
                        Limit.HTTP_WAITING_CALLS,
                        MAX_WAITING_CALLS - waitingCalls.availablePermits(),
                        MAX_WAITING_CALLS));
    }

    private static FailureException throttled(Limit limit, String usage) {
        return limit.failure(ErrorReason.THROTTLED, "this broker serves " + usage + " already")
                .withRetryAfterMs(RETRY_MS)
                .toException();
    }

    /** The admission of one call. Confined to its thread. */
    public final class Permit implements AutoCloseable {
        private boolean isWaiting;

        private Permit() {}

        /** Decodes one large body at a time, since that briefly takes several times its size. Blocking. */
        public void decode(int bodyBytes, Decoding decoding) throws FailureException {
            if (bodyBytes <= SMALL_BODY_BYTES) {
                decoding.run();
                return;
            }
            largeBodies.lock();
            try {
                decoding.run();
            } finally {
                largeBodies.unlock();
            }
        }

        /**
         * Admits the call as a long poll or stream, which also counts toward {@code max.connections}.
         *
         * @throws FailureException {@code THROTTLED} at either limit
         */
        public void allowWaiting() throws FailureException {
            if (!waitingCalls.tryAcquire()) {
                rejections.count(Limit.HTTP_WAITING_CALLS);
                throw throttled(Limit.HTTP_WAITING_CALLS, MAX_WAITING_CALLS + " long polls and streams over HTTP");
            }
            if (!connections.tryAcquire(ConnectionBudget.Protocol.HTTP)) {
                waitingCalls.release();
                throw throttled(Limit.CONNECTIONS, connections.max() + " connections");
            }
            isWaiting = true;
        }

        @Override
        public void close() {
            if (isWaiting) {
                connections.release(ConnectionBudget.Protocol.HTTP);
                waitingCalls.release();
            }
            calls.release();
        }
    }
}

package dev.balsa.client.net;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Reports the bytes and the end of a call to its {@link Connection}. Times are those of the {@link Ticker}. */
final class MonitoredCall<Q, R> extends ForwardingClientCall<Q, R> {
    /** The longest that a long response may pause, beyond the usual limit, while TCP recovers from losses. */
    private static final long MAX_PAUSE_MS = 10_000;
    /** The time after which the rate of a response is known. */
    private static final long SAMPLE_MS = 3_000;

    private static final long MAX_FETCH_MS = 12_000;

    /** Decides whether the broker or {@link #abandon} completes the call. */
    private enum State {
        WAITING,
        RESPONDING,
        ABANDONED
    }

    private final Connection connection;
    private final ManagedChannel channel;
    private final CallProfile profile;
    private final long timeoutMs;
    private final Ticker ticker;
    private final ClientCall<Q, R> delegate;
    private final AtomicLong receivedBytes = new AtomicLong();
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
    private final @Nullable AttemptTimeout attemptTimeout;
    /** The records of an abandoned receive stay locked, so it gets twice the time. */
    private final boolean isReceive;

    private volatile long sentAtMs = Ticker.NEVER;
    private volatile long firstByteAtMs = Ticker.NEVER;
    private volatile long lastByteAtMs = Ticker.NEVER;
    private volatile TransferWindow.@Nullable Start transfer;
    private volatile @Nullable Status abortedWith;
    private volatile @Nullable Listener<R> caller;

    /** @param timeoutMs applies to a download; other calls have their deadline in the options */
    MonitoredCall(
            Connection connection,
            MethodDescriptor<Q, R> method,
            CallOptions options,
            CallProfile profile,
            long timeoutMs,
            Ticker ticker) {
        this.connection = connection;
        this.channel = connection.channel();
        this.profile = profile;
        this.timeoutMs = timeoutMs;
        this.ticker = ticker;
        this.attemptTimeout = connection.attemptTimeout(method);
        this.isReceive = "Receive".equals(method.getBareMethodName());
        this.delegate = channel.newCall(method, options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new Tracer();
            }
        }));
    }

    @Override
    protected ClientCall<Q, R> delegate() {
        return delegate;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
        if (profile.uploadBytes() > 0) {
            transfer = connection.startTransfer();
        }
        caller = listener;
        connection.add(this);
        try {
            super.start(new Events(listener), headers);
        } catch (RuntimeException e) {
            connection.remove(this);
            throw e;
        }
    }

    @Override
    public void sendMessage(Q message) {
        unlessAborted(() -> super.sendMessage(message));
    }

    /**
     * If a channel is shut down during its first calls, gRPC cancels them as if their caller had, and then throws for
     * each further step. The listener learns of the failure anyway.
     */
    private void unlessAborted(Runnable step) {
        try {
            step.run();
        } catch (IllegalStateException e) {
            if (!channel.isShutdown()) {
                throw e;
            }
        }
    }

    /** Starts the timers only now, because another thread must not cancel a call that is still being sent. */
    @Override
    public void halfClose() {
        unlessAborted(super::halfClose);
        sentAtMs = ticker.nowMs();
        ticker.wake();
    }

    boolean isAwaited() {
        return profile.waitMs() != Ticker.NEVER;
    }

    boolean isOverdue(long nowMs) {
        return !isAbandoned() && nowMs - Connection.OVERDUE_MS >= Math.min(sentAtMs + profile.waitMs(), lastByteAtMs);
    }

    private boolean isAbandoned() {
        return state.get() == State.ABANDONED;
    }

    long awaitedUploadBytes() {
        return isAbandoned() ? 0 : profile.uploadBytes();
    }

    /** Returns whether the call is safe to repeat, and has had no response within its attempt timeout. */
    boolean isStuck(long nowMs) {
        return attemptTimeout != null
                && state.get() == State.WAITING
                && nowMs - sentAtMs - profile.waitMs() >= (isReceive ? 2 : 1) * attemptTimeout.timeoutMs(sentAtMs);
    }

    /** Returns whether the other call is an abandoned one of the same method. */
    boolean isMeasuredBy(MonitoredCall<?, ?> other) {
        return other.isAbandoned() && Objects.equals(other.attemptTimeout, attemptTimeout);
    }

    /** @param measures keeps the call open, so that a late response can raise the attempt timeout */
    void abandon(boolean measures) {
        Listener<R> listener = caller;
        if (listener == null || !state.compareAndSet(State.WAITING, State.ABANDONED)) {
            return;
        }
        String message = "no response from the broker behind " + connection.endpoint();
        if (isReceive && attemptTimeout != null) {
            // An open receive would lock records that no handler gets, so its timeout doubles without a measurement.
            attemptTimeout.onResponse(attemptTimeout.timeoutMs(sentAtMs), ticker.nowMs());
        }
        if (!measures || isReceive) {
            cancel(message, null);
        }
        listener.onClose(Status.UNAVAILABLE.withDescription(message), new Metadata());
    }

    boolean isReceiving(long nowMs) {
        return profile.isDownload() && lastByteAtMs != Ticker.NEVER && nowMs - lastByteAtMs < Connection.OVERDUE_MS;
    }

    /** Returns how long this call may delay the response to a probe. */
    long probeDelayMs() {
        long receivingMs = profile.isDownload() ? Math.max(0, lastByteAtMs - firstByteAtMs) : 0;
        return connection.uploadTimeMs(profile.uploadBytes()) + Math.min(MAX_PAUSE_MS, receivingMs);
    }

    boolean isRetired() {
        return channel.isShutdown();
    }

    /** Returns whether a fetch that was sized for a much faster link is arriving. */
    boolean isOversized(long nowMs) {
        long elapsedMs = nowMs - firstByteAtMs;
        return abortedWith == null
                && isReceiving(nowMs)
                && elapsedMs >= SAMPLE_MS
                && profile.fetchBytes() * elapsedMs > receivedBytes.get() * MAX_FETCH_MS
                && receivedBytes.get() < profile.fetchBytes() / 2;
    }

    void checkTimeout(long nowMs) {
        long silentMs = nowMs - (lastByteAtMs == Ticker.NEVER ? sentAtMs : Math.max(sentAtMs, lastByteAtMs));
        if (profile.isDownload() && silentMs > timeoutMs && abortedWith == null) {
            String message = "no response from " + connection.endpoint() + " for " + silentMs + " ms";
            abortedWith = Status.DEADLINE_EXCEEDED.withDescription(message);
            if (!isAbandoned()) {
                connection.window().onTimeout();
            }
            cancel(message, null);
        }
    }

    /** Sets the status with which the call fails once the returned channel is closed. */
    ManagedChannel abortWith(Status status) {
        abortedWith = status;
        return channel;
    }

    private final class Tracer extends ClientStreamTracer {
        @Override
        public void inboundHeaders() {
            if (profile.isDownload()) {
                // A broker sends the headers with the response, so the transfer excludes its wait.
                transfer = connection.startTransfer();
            }
            inboundWireSize(0);
            firstByteAtMs = lastByteAtMs;
        }

        @Override
        public void inboundWireSize(long bytes) {
            receivedBytes.addAndGet(bytes);
            lastByteAtMs = ticker.nowMs();
            connection.onReceived();
        }

        @Override
        public void inboundTrailers(Metadata trailers) {
            connection.onReceived();
        }
    }

    private final class Events extends ForwardingClientCallListener.SimpleForwardingClientCallListener<R> {
        Events(Listener<R> listener) {
            super(listener);
        }

        /** Returns false if the call has been abandoned. */
        private boolean claim() {
            return state.compareAndExchange(State.WAITING, State.RESPONDING) != State.ABANDONED;
        }

        @Override
        public void onHeaders(Metadata headers) {
            if (claim()) {
                super.onHeaders(headers);
            }
        }

        @Override
        public void onMessage(R message) {
            if (!claim()) {
                return;
            }
            // The response to a probe does not show that a transfer can get through.
            if (!(message instanceof Empty)) {
                connection.onSuccess();
            }
            super.onMessage(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            connection.remove(MonitoredCall.this);
            if (attemptTimeout != null && (status.isOk() || trailers.containsKey(BrokerFailure.REASON_TRAILER))) {
                attemptTimeout.onResponse(ticker.nowMs() - sentAtMs - profile.waitMs(), ticker.nowMs());
            }
            if (!claim()) {
                return;
            }
            TransferWindow.Start start = transfer;
            Status aborted = abortedWith;
            if (status.isOk()) {
                if (start != null) {
                    connection.completeTransfer(start, profile.uploadBytes() + receivedBytes.get());
                }
            } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && profile.uploadBytes() > 0) {
                connection.onTimeout();
            } else if (aborted == null) {
                connection.onFailure(channel, BrokerFailure.of(status.asException(trailers)));
            }
            super.onClose(aborted == null || status.isOk() ? status : aborted, trailers);
        }
    }
}

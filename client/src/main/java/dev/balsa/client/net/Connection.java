package dev.balsa.client.net;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one broker for one kind of traffic. It opens a channel on demand, probes it while a call is
 * overdue, and replaces it after a failure. Thread-safe.
 */
public final class Connection {
    /** The time beyond its wait after which a call is overdue, in milliseconds. */
    public static final long OVERDUE_MS = 500;

    /** A broker that resumes after a pause does not respond on all connections in the same instant. */
    static final long GRACE_MS = 1_000;

    private static final long SILENCE_LIMIT_MS = 2_000;
    private static final long UPLOAD_MS_PER_WINDOW = 4_000;
    private static final int MAX_DOUBLINGS = 5;
    private static final long PROBE_TIMEOUT_MS = 120_000;
    private static final long EXTRA_PROBE_TIMEOUT_MS = 3_000;
    private static final int PROBE_ROUNDS = 3;
    private static final int PROBES_PER_ROUND = 8;
    private static final long PROBE_ROUND_MS = 2_000;

    /** The content of the response does not matter, so the client needs no dependency on the health service. */
    static final MethodDescriptor<Empty, Empty> PROBE = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(Empty.getDefaultInstance()),
                    ProtoUtils.marshaller(Empty.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();

    private final String endpoint;
    /** Whether each call may reach another broker. */
    private final boolean mayBeProxy;

    private final ChannelFactory factory;
    private final ClientClock clock;
    private final Ticker ticker;
    private final LongConsumer onDead;
    private final TransferWindow window = new TransferWindow();
    private final Set<MonitoredCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
    private final Map<String, AttemptTimeout> attemptTimeouts = new ConcurrentHashMap<>();
    private final AtomicInteger doublings = new AtomicInteger();
    private final AtomicBoolean lost = new AtomicBoolean();
    /** The size of a stream's overdue request until the next tick; otherwise -1. */
    private final AtomicLong overdueBytes = new AtomicLong(-1);

    private @Nullable ManagedChannel channel;
    private boolean closed;
    private volatile long receivedAtMs = -Ticker.NEVER;
    private volatile boolean probeInFlight;

    // The state of the probe, which the ticks maintain.
    private volatile long probedAtMs = Ticker.NEVER;
    private long brokerRespondedAtMs;
    private long probeDelayMs;
    private long lastProbeAtMs;

    /** @param onDead receives the time since which the connection was silent */
    Connection(
            String endpoint,
            boolean mayBeProxy,
            ChannelFactory factory,
            ClientClock clock,
            Ticker ticker,
            LongConsumer onDead) {
        this.onDead = onDead;
        this.endpoint = endpoint;
        this.mayBeProxy = mayBeProxy;
        this.factory = factory;
        this.clock = clock;
        this.ticker = ticker;
    }

    public String endpoint() {
        return endpoint;
    }

    /** Unary calls adjust the window themselves, and the owner of a stream reports its transfers. */
    public TransferWindow window() {
        return window;
    }

    /**
     * Creates the unary call for a request.
     *
     * @param timeoutMs excludes the time that records and metadata need on a slow link
     * @throws IllegalArgumentException if the endpoint is malformed
     * @throws IllegalStateException if the client is closed
     */
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
        CallProfile profile = CallProfile.of(request);
        CallOptions options =
                profile.isDownload() ? CallOptions.DEFAULT : deadline(timeoutMs + uploadTimeMs(profile.uploadBytes()));
        return new MonitoredCall<>(this, method, options, profile, timeoutMs, ticker);
    }

    /** Like {@link #newCall}, for a stream whose owner calls {@link #onOverdue} and {@link #onTimeout}. */
    public <Q, R> ClientCall<Q, R> newStream(MethodDescriptor<Q, R> method, CallOptions options) {
        return new MonitoredCall<>(this, method, options, CallProfile.NEVER_OVERDUE, 0, ticker);
    }

    private static CallOptions deadline(long timeoutMs) {
        return CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, timeoutMs), TimeUnit.MILLISECONDS);
    }

    /** Returns the milliseconds to allow for sending a request, whose progress gRPC does not reveal. */
    public long uploadTimeMs(long sizeBytes) {
        return UPLOAD_MS_PER_WINDOW * sizeBytes / window.bytes();
    }

    /** Returns whether the call's channel has been replaced, so that probes no longer cover it. */
    public static boolean isRetired(ClientCall<?, ?> call) {
        return call instanceof MonitoredCall<?, ?> monitored && monitored.isRetired();
    }

    /** Returns whether a response is arriving, however slowly. */
    public boolean isReceiving() {
        return calls.stream().anyMatch(call -> call.isReceiving(ticker.nowMs()));
    }

    /** Returns whether this may be the connection to a proxy that works, so that a silent call is a broker's fault. */
    public boolean isResponsiveProxy() {
        return mayBeProxy && ticker.nowMs() - receivedAtMs <= OVERDUE_MS && !isReceiving();
    }

    /** Returns null unless the calls of this method are abandoned and repeated behind a proxy. */
    @Nullable
    AttemptTimeout attemptTimeout(MethodDescriptor<?, ?> method) {
        return mayBeProxy && CallProfile.isRepeatable(method)
                ? attemptTimeouts.computeIfAbsent(method.getFullMethodName(), name -> new AttemptTimeout())
                : null;
    }

    /**
     * Prepares a call that is unsafe to abandon. A proxy needs time, or failed calls, to notice a frozen broker, so
     * this waits until it responds to a whole round of probes, or for 6 s. Does nothing outside single-address mode.
     */
    public void awaitHealthyProxy(MethodDescriptor<?, ?> method, long timeoutMs) throws InterruptedException {
        if (!mayBeProxy || CallProfile.isRepeatable(method)) {
            return;
        }
        for (int round = 0; round < PROBE_ROUNDS; round++) {
            long roundMs = Math.min(PROBE_ROUND_MS, timeoutMs / (2 * PROBE_ROUNDS));
            BlockingQueue<Status.Code> results = new ArrayBlockingQueue<>(PROBES_PER_ROUND);
            for (int i = 0; i < PROBES_PER_ROUND; i++) {
                sendProbe(newCall(PROBE, Empty.getDefaultInstance(), roundMs), results::add);
            }
            boolean isHealthy = true;
            for (int i = 0; i < PROBES_PER_ROUND; i++) {
                Status.Code code = results.take();
                isHealthy &= code != Status.Code.DEADLINE_EXCEEDED && code != Status.Code.UNAVAILABLE;
            }
            if (isHealthy) {
                return;
            }
        }
    }

    /** Reports, repeatedly, that the oldest request of a stream is overdue. */
    public void onOverdue(long sizeBytes) {
        overdueBytes.accumulateAndGet(sizeBytes, Math::max);
        ticker.wake();
    }

    /** Makes the next attempt smaller, and gives it more time and a new channel. */
    public void onTimeout() {
        window.onTimeout();
        doublings.updateAndGet(count -> Math.min(MAX_DOUBLINGS, count + 1));
        reconnect();
    }

    synchronized ManagedChannel channel() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        if (channel == null) {
            channel = factory.open(endpoint);
        }
        return channel;
    }

    private synchronized @Nullable ManagedChannel takeChannel() {
        ManagedChannel taken = channel;
        channel = null;
        return taken;
    }

    /** Makes the next call open a new channel. Calls in flight continue. */
    public void reconnect() {
        ManagedChannel old = takeChannel();
        if (old != null) {
            old.shutdown();
        }
    }

    void add(MonitoredCall<?, ?> call) {
        calls.add(call);
    }

    void remove(MonitoredCall<?, ?> call) {
        calls.remove(call);
    }

    TransferWindow.Start startTransfer() {
        return window.start(clock.nowMs());
    }

    void completeTransfer(TransferWindow.Start start, long sizeBytes) {
        window.complete(start, sizeBytes, clock.nowMs());
    }

    void onReceived() {
        receivedAtMs = ticker.nowMs();
    }

    void onSuccess() {
        doublings.set(0);
    }

    /** Drops a failed channel, so that the next call bypasses gRPC's reconnect backoff of a second or more. */
    void onFailure(ManagedChannel used, BrokerFailure failure) {
        synchronized (this) {
            if (!failure.needsNewConnection() || !used.equals(channel)) {
                return;
            }
            channel = null;
        }
        used.shutdown();
        if (failure.isConnectionLoss()) {
            lost.set(true);
            ticker.wake();
        }
    }

    long receivedAtMs() {
        return receivedAtMs;
    }

    long silenceLimitMs() {
        return SILENCE_LIMIT_MS << (isProbing() ? doublings.get() : 0);
    }

    boolean isProbing() {
        return probedAtMs != Ticker.NEVER;
    }

    boolean hasWork() {
        return isProbing() || lost.get() || calls.stream().anyMatch(MonitoredCall::isAwaited);
    }

    /**
     * Expires calls, probes a silent connection and replaces a dead one.
     *
     * @param brokerReceivedAtMs the latest arrival on any connection to this broker
     * @return whether the connection is silent or has just failed
     */
    boolean tick(long nowMs, long brokerReceivedAtMs) {
        calls.forEach(call -> call.checkTimeout(nowMs));
        if (calls.stream().anyMatch(call -> call.isOversized(nowMs))) {
            // Cancelling the call would leave its bytes in the socket's buffers, ahead of the retry.
            window.onTimeout();
            abort("the link to " + endpoint + " has become too slow for the size of a fetch");
        }
        if (isResponsiveProxy()) {
            abandonStuckCalls(nowMs);
        }
        boolean wasLost = lost.getAndSet(false);
        if (receivedAtMs >= probedAtMs || !probeInFlight) {
            probedAtMs = Ticker.NEVER;
        }
        long streamBytes = overdueBytes.getAndSet(-1);
        if (isProbing()) {
            replaceIfDead(nowMs, brokerReceivedAtMs);
        } else if (nowMs - receivedAtMs >= OVERDUE_MS
                && (streamBytes >= 0 || calls.stream().anyMatch(call -> call.isOverdue(nowMs)))) {
            probedAtMs = nowMs;
            brokerRespondedAtMs = Ticker.NEVER;
            probeDelayMs = uploadTimeMs(Math.max(0, streamBytes))
                    + calls.stream().mapToLong(MonitoredCall::probeDelayMs).sum();
            probe(PROBE_TIMEOUT_MS);
        }
        if (mayBeProxy && isProbing() && nowMs - lastProbeAtMs >= OVERDUE_MS) {
            // The probe in flight may have reached a frozen broker.
            startProbe(EXTRA_PROBE_TIMEOUT_MS, code -> {});
        }
        return wasLost || isProbing();
    }

    private void abandonStuckCalls(long nowMs) {
        long uploadMs = uploadTimeMs(
                calls.stream().mapToLong(MonitoredCall::awaitedUploadBytes).sum());
        for (MonitoredCall<?, ?> call : calls) {
            if (call.isStuck(nowMs - uploadMs)) {
                call.abandon(calls.stream().noneMatch(call::isMeasuredBy));
            }
        }
    }

    private void replaceIfDead(long nowMs, long brokerReceivedAtMs) {
        if (brokerReceivedAtMs >= probedAtMs) {
            brokerRespondedAtMs = Math.min(brokerRespondedAtMs, nowMs);
        }
        if (nowMs - probedAtMs >= silenceLimitMs() + probeDelayMs && nowMs - brokerRespondedAtMs >= GRACE_MS) {
            onDead.accept(probedAtMs);
            onTimeout();
            abort("the connection to " + endpoint + " is silent, although the broker responds on another one");
        }
    }

    /** Sends a probe, unless one is in flight. */
    void probe(long timeoutMs) {
        if (probeInFlight) {
            return;
        }
        probeInFlight = true;
        startProbe(timeoutMs, code -> {
            if (code == Status.Code.DEADLINE_EXCEEDED) {
                reconnect();
            }
            probeInFlight = false;
        });
    }

    private void startProbe(long timeoutMs, Consumer<Status.Code> onEnd) {
        lastProbeAtMs = ticker.nowMs();
        try {
            sendProbe(newStream(PROBE, deadline(timeoutMs)), onEnd);
        } catch (RuntimeException e) {
            // The client is closed, or its address or credentials are unusable. Its own calls report that.
            onEnd.accept(Status.Code.CANCELLED);
        }
    }

    private static void sendProbe(ClientCall<Empty, Empty> call, Consumer<Status.Code> onEnd) {
        ClientCall.Listener<Empty> listener = new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
                onEnd.accept(status.getCode());
            }
        };
        call.start(listener, new Metadata());
        call.request(1);
        call.sendMessage(Empty.getDefaultInstance());
        call.halfClose();
    }

    /** Closes the channel, and fails the calls as a lost connection does. */
    void abort(String cause) {
        ManagedChannel current = takeChannel();
        Status status = Status.UNAVAILABLE.withDescription(cause);
        calls.stream().map(call -> call.abortWith(status)).distinct().toList().forEach(ManagedChannel::shutdownNow);
        if (current != null) {
            current.shutdownNow();
        }
        probedAtMs = Ticker.NEVER;
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        abort("the client is closed");
    }
}

package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.access.Principal;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the memory and progress of one call. Its memory is released when the stream closes, that is, after the
 * response has been written. Thread-safe; gRPC reports inbound bytes and the close on the event loop.
 */
public final class CallTracer extends ServerStreamTracer {
    private static final Context.Key<CallTracer> KEY = Context.key("balsa-open-call");

    /** A client has to send this much of a message to count as making progress. */
    private static final long PROGRESS_BYTES = 16 << 10;

    /** A whole message may take this multiple of the stall timeout. */
    private static final int MESSAGE_TIMEOUT_FACTOR = 6;

    private static final long NOT_WAITING = Long.MIN_VALUE;

    /** Only health checks are parsed without a login, and their request is the name of a service. */
    private static final long MAX_BYTES_WITHOUT_LOGIN = 4 << 10;

    private final ClientConnections connections;
    private volatile @Nullable ClientConnection connection;
    private @Nullable MemoryAccount account;
    private volatile boolean isClosed;
    private volatile boolean isParsedLater;
    private volatile boolean awaitsRequest;
    private volatile boolean isProbe;
    private volatile boolean isForwarded;
    private volatile Context.@Nullable CancellableContext streamContext;
    // The admission. gRPC runs the steps of a call's start one after the other.
    private boolean isCharged;
    private long callBytes;
    private @Nullable Failure rejection;
    private @Nullable CompletableFuture<Principal> login;
    /** When the broker began to wait for the client to send or read, or {@link #NOT_WAITING}. */
    private volatile long waitingSinceNanos = NOT_WAITING;

    /** The bytes received of the current message. Event loop only. */
    private long partialBytes;
    /** When the current message began to arrive, or {@link #NOT_WAITING}. */
    private volatile long messageSinceNanos = NOT_WAITING;

    private volatile long lastProgressNanos = NOT_WAITING;
    /** The bytes of complete messages that are queued for parsing. */
    private final AtomicLong unparsedBytes = new AtomicLong();

    /** The estimated heap size of the latest request. Confined to the call's listener. */
    private long decodedBytes;

    CallTracer(ClientConnections connections) {
        this.connections = connections;
    }

    /** Returns the tracer of the call on this thread, or an unlimited one if the server has no tracers. */
    public static CallTracer current() {
        CallTracer call = KEY.get();
        return call == null ? new CallTracer(ClientConnections.unbounded()) : call;
    }

    /** The call's account, created once its connection is known. */
    public synchronized MemoryAccount memory() {
        if (account == null) {
            account = new MemoryAccount(connections.budgets(), connection().shares);
        }
        return account;
    }

    /** Keeps the login that began when the call arrived, so that its credentials are checked once. */
    public void setLogin(CompletableFuture<Principal> started) {
        login = started;
    }

    public @Nullable CompletableFuture<Principal> login() {
        return login;
    }

    /** The IP address of the client, on a gRPC listener. */
    public String host() {
        return connection().holder().host();
    }

    /** Counts the call to the client whose login is pending, or has failed. */
    public void awaitLogin() {
        memory().setHolder(Holder.beforeLogin(host()));
    }

    /**
     * Counts a health check, which needs no login. A watch counts to the user of its connection once there is one. A
     * single check never does, since a proxy must not take one user's rejection for a failure of the broker.
     */
    public void identifyProbe(MethodDescriptor<?, ?> method) {
        isProbe = method.getType() != MethodType.UNARY;
        Holder holder = connection().holder();
        memory().setHolder(isProbe ? holder.asApplication() : Holder.beforeLogin(holder.host()));
    }

    /** Counts the call and its connection to a principal. A call that is charged already must fit its share. */
    public void identify(Principal principal, String host, String listener, MethodDescriptor<?, ?> method) {
        Holder holder = connections.holder(principal, host, listener, method);
        if (rejection != null || holder.kind() == Holder.Kind.BROKER) {
            return;
        }
        long chargedBytes = callBytes;
        memory().release(chargedBytes);
        callBytes = 0;
        memory().setHolder(holder);
        rejection = connection().onRequest(holder);
        reserve(chargedBytes);
    }

    boolean isIdentified() {
        Holder.Kind kind = memory().holder().kind();
        return kind == Holder.Kind.APPLICATION || kind == Holder.Kind.ADMINISTRATOR;
    }

    void onConnectionIdentified(Holder holder) {
        if (isProbe) {
            memory().moveIfFits(holder.asApplication());
        }
    }

    /** Charges the fixed cost of the call, unless that has been tried. */
    void charge(long bytes) {
        if (!isCharged) {
            isCharged = true;
            reserve(bytes);
        }
    }

    private void reserve(long bytes) {
        if (rejection != null || bytes == 0) {
            return;
        }
        if (memory().reserve(bytes)) {
            callBytes = bytes;
        } else {
            rejection = CallLimiter.throttled(
                    memory().holder().name() + " has too many open calls at this broker, or on this connection");
        }
    }

    /** The reason why the call must not start, or null. */
    @Nullable
    Failure rejection() {
        return rejection;
    }

    /** Whether a status would wait behind responses that the client does not read. */
    boolean hasUnreadResponses() {
        return waitingSinceNanos != NOT_WAITING && !awaitsRequest;
    }

    /** Resets the stream, which discards its unread responses and spares the other calls of a proxy's connection. */
    void reset(Failure reason) {
        Context.CancellableContext context = streamContext;
        // gRPC has no method for this. It resets a stream only if its context ends as by a deadline.
        if (context == null || !context.cancel(new TimeoutException(reason.message()))) {
            connection().evict(reason.message());
        }
    }

    /** Records whether the broker is waiting for the client. Repeated calls keep the original start time. */
    public void setStalled(boolean stalled) {
        if (stalled == (waitingSinceNanos == NOT_WAITING)) {
            waitingSinceNanos = stalled ? connections.nowNanos() : NOT_WAITING;
        }
    }

    /** Whether the only request of the call is still incomplete. */
    boolean awaitsRequest() {
        return awaitsRequest;
    }

    /** Whether the client has failed to read, or to send the request of a unary call, for the timeout. */
    boolean isStalled(long nowNanos, long timeoutNanos) {
        long since = waitingSinceNanos;
        return since != NOT_WAITING && nowNanos - since >= timeoutNanos;
    }

    /**
     * Whether the current message has made no progress for the timeout, or is taking too long overall.
     *
     * @param readingSinceNanos when reads last resumed; earlier time does not count
     */
    boolean isMessageStalled(long nowNanos, long readingSinceNanos, long timeoutNanos) {
        long since = messageSinceNanos;
        if (since == NOT_WAITING) {
            return false;
        }
        long begunNanos = since - readingSinceNanos > 0 ? since : readingSinceNanos;
        return nowNanos - lastProgressNanos >= timeoutNanos
                || nowNanos - begunNanos >= MESSAGE_TIMEOUT_FACTOR * timeoutNanos;
    }

    @Override
    public Context filterContext(Context context) {
        return context.withValue(KEY, this);
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
        ClientConnection owner = call.getAttributes().get(ClientConnection.ATTRIBUTE);
        if (owner == null) {
            return;
        }
        attachTo(owner);
        if (Context.current() instanceof Context.CancellableContext context) {
            streamContext = context;
        }
        memory().onEviction((reason, _) -> reset(reason));
        MethodType type = call.getMethodDescriptor().getType();
        if (type.clientSendsOneMessage()) {
            // A unary request is due now, whereas a stream may stay idle indefinitely.
            awaitsRequest = true;
            setStalled(true);
        }
    }

    @Override
    public void inboundWireSize(long bytes) {
        if (isClosed) {
            return;
        }
        long before = partialBytes;
        partialBytes = before + bytes;
        connection().addPartialBytes(bytes);
        if (before <= MAX_BYTES_WITHOUT_LOGIN
                && partialBytes > MAX_BYTES_WITHOUT_LOGIN
                && memory().holder().kind() == Holder.Kind.NO_LOGIN) {
            reset(CallLimiter.throttled("a request without a login is too large"));
        }
        if (before == 0 || partialBytes / PROGRESS_BYTES > before / PROGRESS_BYTES) {
            long now = connections.nowNanos();
            lastProgressNanos = now;
            if (before == 0) {
                messageSinceNanos = now;
            }
        }
    }

    @Override
    public void inboundMessageRead(int sequence, long wireBytes, long plainBytes) {
        setStalled(false);
        awaitsRequest = false;
        connection().markUsed();
        long bytes = finishMessage();
        if (isParsedLater) {
            unparsedBytes.addAndGet(bytes);
            connection().addUnparsedBytes(bytes);
        }
    }

    @Override
    public void outboundMessage(int sequence) {
        connection().markUsed();
    }

    /** Ends the current message, complete or aborted, and returns its size. */
    private long finishMessage() {
        long bytes = partialBytes;
        partialBytes = 0;
        messageSinceNanos = NOT_WAITING;
        connection().addPartialBytes(-bytes);
        return bytes;
    }

    /** The estimated heap size of the request that is being handled; 0 if it was not measured. */
    public long decodedBytes() {
        return decodedBytes;
    }

    void decoded(long bytes) {
        decodedBytes = bytes;
    }

    /** The bytes of the message that is arriving or waits to be parsed. Event loop only. */
    long messageBytes() {
        return Math.max(partialBytes, unparsedBytes.get());
    }

    int maxBatchBytes() {
        return connections.budgets().maxBatchBytes();
    }

    long maxDecodedBytes() {
        return connections.budgets().maxRequestBytes();
    }

    /** Keeps complete messages charged until {@link #parsed}, since they queue for a worker thread. */
    void parseLater() {
        isParsedLater = true;
    }

    /** Records that all complete messages have left the network buffers. */
    void parsed() {
        connection().addUnparsedBytes(-unparsedBytes.getAndSet(0));
    }

    @Override
    public void streamClosed(Status status) {
        synchronized (this) {
            memory().close();
            isClosed = true;
        }
        finishMessage();
        parsed();
        connection().closed(this);
    }

    synchronized void attachTo(ClientConnection owner) {
        if (!isClosed) {
            connection = owner;
            owner.opened(this);
        }
    }

    /** Whether this listener's transport can end the call. HTTP ends its calls by itself. */
    boolean isEvictedHere() {
        return streamContext != null || isForwarded;
    }

    void markForwarded() {
        isForwarded = true;
    }

    private ClientConnection connection() {
        ClientConnection known = connection;
        return known == null ? standaloneConnection() : known;
    }

    private synchronized ClientConnection standaloneConnection() {
        ClientConnection known = connection;
        if (known == null) {
            known = new ClientConnection("unknown", connections.nowNanos(), _ -> {});
            connection = known;
        }
        return known;
    }
}

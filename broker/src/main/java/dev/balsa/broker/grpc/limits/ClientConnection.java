package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.Holder;
import io.grpc.Attributes;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The memory usage and open calls of one client connection. Thread-safe unless noted. */
final class ClientConnection {
    static final Attributes.Key<ClientConnection> ATTRIBUTE = Attributes.Key.create("balsa-client-connection");

    /** A connection that uses less than this is never paused or evicted. */
    static final long EXEMPT_BYTES = 16 << 10;

    final ClientMemory.Shares shares = new ClientMemory.Shares();

    private final String address;
    private final Consumer<String> evict;
    private final Set<CallTracer> openCalls = ConcurrentHashMap.newKeySet();
    /** Confined to the event loop: it changes with every frame, so an atomic would be costly. */
    private long partialBytes;

    private final AtomicLong unparsedBytes = new AtomicLong();
    private volatile long readingSinceNanos;
    private volatile long receivedNanos;
    private volatile long sentNanos;
    private volatile boolean isPaused;
    private volatile boolean isLarge;
    private volatile ConnectionBudget.@Nullable Connection place;

    /**
     * @param openedNanos on the monotonic clock
     * @param evict closes the connection and sends the reason to the client
     */
    ClientConnection(String address, long openedNanos, Consumer<String> evict) {
        this.address = address;
        this.readingSinceNanos = openedNanos;
        this.receivedNanos = openedNanos;
        this.sentNanos = openedNanos;
        this.evict = evict;
    }

    /** Set for the connections of a gRPC listener. */
    void setPlace(ConnectionBudget.Connection admitted) {
        place = admitted;
    }

    void markUsed() {
        ConnectionBudget.Connection admitted = place;
        if (admitted != null) {
            admitted.markUsed();
        }
    }

    /** That of the latest call. */
    Holder holder() {
        ConnectionBudget.Connection admitted = place;
        return admitted == null ? Holder.BROKER : admitted.holder();
    }

    /** Counts the connection to the holder of a call. If that returns an error, the connection is being closed. */
    @Nullable
    Failure onRequest(Holder holder) {
        ConnectionBudget.Connection admitted = place;
        if (admitted == null) {
            return null;
        }
        boolean isFirst = admitted.holder().kind() == Holder.Kind.NO_LOGIN;
        Failure rejection = admitted.onRequest(holder);
        if (rejection != null) {
            evict(rejection.message());
        } else if (isFirst) {
            openCalls.forEach(call -> call.onConnectionIdentified(holder));
        }
        return rejection;
    }

    void opened(CallTracer call) {
        openCalls.add(call);
    }

    void closed(CallTracer call) {
        openCalls.remove(call);
    }

    /** Adjusts the bytes of partially received messages. Event loop only. */
    void addPartialBytes(long bytes) {
        partialBytes += bytes;
    }

    /** Adjusts the bytes of complete messages that are queued for parsing. */
    void addUnparsedBytes(long bytes) {
        unparsedBytes.addAndGet(bytes);
    }

    /** The bytes of partial and unparsed messages. Event loop only. */
    long inboundBytes() {
        return partialBytes + unparsedBytes.get();
    }

    /** The bytes received of the largest partial or unparsed message. Event loop only. */
    long largestMessageBytes() {
        return openCalls.stream().mapToLong(CallTracer::messageBytes).max().orElse(0);
    }

    /** Records whether the connection's inbound bytes exceed {@link #EXEMPT_BYTES}. */
    void setLarge(boolean large) {
        isLarge = large;
    }

    boolean isLarge() {
        return isLarge;
    }

    /** Reads are paused, so the client cannot make progress and does not count as stalled. */
    void paused() {
        isPaused = true;
    }

    /** Reads have resumed, which restarts the stall timeout. */
    void resumed(long sinceNanos) {
        readingSinceNanos = sinceNanos;
        isPaused = false;
    }

    /** The client has sent another step of {@link dev.balsa.common.net.TransferProgress}. */
    void received(long nowNanos) {
        receivedNanos = nowNanos;
    }

    /** The client has read another step. */
    void sent(long nowNanos) {
        sentNanos = nowNanos;
    }

    /** Whether a call has waited for the timeout, while the connection has made no progress in that direction. */
    boolean isStalled(long nowNanos, long timeoutNanos) {
        if (isPaused) {
            return false;
        }
        long readingSince = readingSinceNanos;
        if (nowNanos - readingSince < timeoutNanos) {
            return false;
        }
        // Stricter, since a sender that trickles can keep other connections paused.
        boolean isReceiving = nowNanos - receivedNanos < timeoutNanos / 2;
        boolean isSending = nowNanos - sentNanos < timeoutNanos;
        boolean withMessages = isLarge && !isReceiving;
        for (CallTracer call : openCalls) {
            boolean isMoving = call.awaitsRequest() ? isReceiving : isSending;
            if ((!isMoving && call.isStalled(nowNanos, timeoutNanos))
                    || (withMessages && call.isMessageStalled(nowNanos, readingSince, timeoutNanos))) {
                return true;
            }
        }
        return false;
    }

    void evict(String reason) {
        evict.accept(reason);
    }

    @Override
    public String toString() {
        return address;
    }
}

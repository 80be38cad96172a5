package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Holder;
import dev.balsa.common.error.ErrorReason;

/** The memory reserved by one request or stream, charged to its connection's shares. Thread-safe. */
public final class MemoryAccount implements AutoCloseable {
    /** Calls that wait leave a part of the request budget to the others, however many of them there are. */
    public enum Priority {
        /** Writes, commits and administration. */
        NORMAL(0),
        /** Group heartbeats, which wait but must not be displaced by fetches. */
        HEARTBEAT(1),
        /** Fetches, subscriptions and watches. */
        LONG_POLL(2);

        final int eighthsLeftFree;

        Priority(int eighthsLeftFree) {
            this.eighthsLeftFree = eighthsLeftFree;
        }
    }

    private final ClientMemory memory;
    private final ClientMemory.Shares shares;
    private volatile ClientMemory.Shares charged;
    private volatile Holder holder = Holder.BROKER;
    private boolean isTracked;
    private long responseSinceNanos;
    private long largeRequestSinceNanos;
    private long listingBytes;
    private long responseBytes;
    private long requestBytes;
    // The parts of both that are large acquisitions.
    private long largeResponseBytes;
    private long largeRequestBytes;
    private Priority priority = Priority.NORMAL;
    private boolean closed;
    private Runnable onClose = () -> {};

    public MemoryAccount(ClientMemory memory, ClientMemory.Shares shares) {
        this.memory = memory;
        this.shares = shares;
        this.charged = shares;
    }

    /** Makes the account's memory count to this holder's fair shares too. What it has already is not checked. */
    public synchronized void setHolder(Holder next) {
        if (next.equals(holder)) {
            return;
        }
        var moved = new ClientMemory.Shares(
                shares.produce().of(next),
                shares.responses().of(next),
                shares.requests().of(next));
        memory.requests().transfer(charged.requests(), moved.requests(), requestBytes, largeRequestBytes);
        memory.responses().transfer(charged.responses(), moved.responses(), responseBytes, largeResponseBytes);
        memory.listings().add(holder, -listingBytes);
        memory.listings().add(next, listingBytes);
        charged = moved;
        holder = next;
    }

    /** Like {@link #setHolder}, but only if the holder's share has room for the small request memory of the account. */
    public synchronized void moveIfFits(Holder next) {
        ByteBudget.Share share = shares.requests().of(next);
        if (memory.requests().tryAcquire(share, requestBytes, priority.eighthsLeftFree)) {
            setHolder(next);
            memory.requests().release(share, requestBytes);
        }
    }

    /** {@link Holder#BROKER} until it is set. */
    public Holder holder() {
        return holder;
    }

    /** Sets or replaces the way to end the request if its holder must make room. Without one, it is never ended. */
    public synchronized void onEviction(Evictor.Eviction eviction) {
        if (!closed) {
            isTracked = true;
            memory.evictor().track(this, eviction);
        }
    }

    /** Ends the request, which releases its memory shortly after. The caller must hold no lock. */
    public void evict(Failure reason) {
        memory.evictor().evict(this, reason);
    }

    /** When the account last began to hold what {@link #heldBytes} counts, on the evictor's clock. */
    synchronized long heldSinceNanos(ByteBudget budget, boolean isLarge, long startNanos) {
        return !budget.equals(memory.requests()) ? responseSinceNanos : isLarge ? largeRequestSinceNanos : startNanos;
    }

    /** What the account has of the request or the response budget, in large or in regular acquisitions. */
    synchronized long heldBytes(ByteBudget budget, boolean isLarge) {
        boolean isRequests = budget.equals(memory.requests());
        long largeBytes = isRequests ? largeRequestBytes : largeResponseBytes;
        return isLarge ? largeBytes : (isRequests ? requestBytes : responseBytes) - largeBytes;
    }

    /**
     * Reserves memory for what the request loads or builds beyond its own size, until its response is encoded.
     *
     * @throws FailureException {@code THROTTLED} if the budget is exhausted or the account is closed, or {@code
     *     LIMIT_EXCEEDED} if the request alone exceeds the budget
     */
    public synchronized void reserveListing(long bytes) throws FailureException {
        if (closed) {
            throw new FailureException(ErrorReason.THROTTLED, "the request has ended");
        }
        memory.listings().acquire(holder, listingBytes, bytes);
        listingBytes += bytes;
    }

    /** Raises the memory from {@link #reserveListing} to a total, if it is lower. */
    public synchronized void growListingTo(long totalBytes) throws FailureException {
        if (totalBytes > listingBytes) {
            reserveListing(totalBytes - listingBytes);
        }
    }

    /** Releases up to this much of the memory from {@link #reserveListing}. */
    public synchronized void releaseListing(long bytes) {
        long released = Math.min(bytes, listingBytes);
        if (released > 0) {
            memory.listings().add(holder, -released);
            listingBytes -= released;
        }
    }

    /** Identifies the connection. */
    public ClientMemory.Shares shares() {
        return shares;
    }

    /** Batches outlive a cancelled request, so the produce path charges this share directly. */
    public ByteBudget.Share produceShare() {
        return charged.produce();
    }

    /** Reserves memory for fetched records. Returns false if the budget is exhausted or the account is closed. */
    public synchronized boolean reserveResponse(long bytes) {
        boolean reserved = !closed && memory.responses().tryAcquire(charged.responses(), bytes);
        if (reserved && responseBytes == 0) {
            responseSinceNanos = memory.evictor().nanos();
        }
        responseBytes += reserved ? bytes : 0;
        largeResponseBytes += reserved && memory.responses().isLarge(bytes) ? bytes : 0;
        return reserved;
    }

    /** Whether large responses could keep other clients from reading. */
    public boolean isResponseMemoryScarce() {
        return memory.responses().isScarce();
    }

    /**
     * Raises the reservation for fetched records to a total, if it is lower. The total counts as one acquisition, so
     * that a connection without other responses can use all free memory.
     */
    public synchronized boolean growResponseTo(long totalBytes) {
        long heldBytes = responseBytes;
        if (totalBytes <= heldBytes || reserveResponse(totalBytes - heldBytes)) {
            return true;
        }
        releaseResponses();
        boolean reserved = reserveResponse(totalBytes);
        if (!reserved) {
            reserveResponse(heldBytes);
        }
        return reserved;
    }

    public synchronized void releaseResponses() {
        memory.responses().release(charged.responses(), responseBytes, largeResponseBytes);
        largeResponseBytes = 0;
        responseBytes = 0;
    }

    /** Applies to later calls of {@link #reserve}. */
    public synchronized void setPriority(Priority priority) {
        this.priority = priority;
    }

    /** Reserves memory for request state. Returns false if the budget is exhausted or the account is closed. */
    public synchronized boolean reserve(long bytes) {
        boolean reserved = !closed && memory.requests().tryAcquire(charged.requests(), bytes, priority.eighthsLeftFree);
        requestBytes += reserved ? bytes : 0;
        if (reserved && largeRequestBytes == 0 && memory.requests().isLarge(bytes)) {
            largeRequestSinceNanos = memory.evictor().nanos();
        }
        largeRequestBytes += reserved && memory.requests().isLarge(bytes) ? bytes : 0;
        return reserved;
    }

    /** Releases memory obtained from {@link #reserve}. */
    public synchronized void release(long bytes) {
        if (!closed) {
            long largeBytes = memory.requests().isLarge(bytes) ? Math.min(bytes, largeRequestBytes) : 0;
            memory.requests().release(charged.requests(), bytes, largeBytes);
            largeRequestBytes -= largeBytes;
            requestBytes -= bytes;
        }
    }

    /**
     * Sets an action that frees other state of the request. It runs at once if the account is closed, and must not
     * block.
     */
    public synchronized void whenClosed(Runnable action) {
        onClose = action;
        if (closed) {
            action.run();
        }
    }

    /** Releases all reservations. Idempotent. */
    @Override
    public synchronized void close() {
        releaseResponses();
        releaseListing(listingBytes);
        release(requestBytes);
        closed = true;
        if (isTracked) {
            memory.evictor().forget(this);
        }
        onClose.run();
    }
}

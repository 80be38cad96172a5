package dev.balsa.broker.api;

/** The memory reserved by one request or stream, charged to its connection's shares. Thread-safe. */
public final class MemoryAccount implements AutoCloseable {
    private final ClientMemory memory;
    private final ClientMemory.Shares shares;
    private long responseBytes;
    private long requestBytes;
    private boolean closed;

    public MemoryAccount(ClientMemory memory, ClientMemory.Shares shares) {
        this.memory = memory;
        this.shares = shares;
    }
    /** Batches outlive a cancelled request, so {@link ProduceApi} charges this share directly. */
    ByteBudget.Share produceShare() {
        return shares.produce();
    }
    /** Reserves memory for fetched records. Returns false if the budget is exhausted or the account is closed. */
    public synchronized boolean reserveResponse(long bytes) {
        boolean reserved = !closed && memory.responses().tryAcquire(shares.responses(), bytes);
        responseBytes += reserved ? bytes : 0;
        return reserved;
    }

    synchronized void releaseResponses() {
        memory.responses().release(shares.responses(), responseBytes);
        responseBytes = 0;
    }
    /** Reserves memory for request state. Returns false if the budget is exhausted or the account is closed. */
    public synchronized boolean reserve(long bytes) {
        boolean reserved = !closed && memory.requests().tryAcquire(shares.requests(), bytes);
        requestBytes += reserved ? bytes : 0;
        return reserved;
    }
    /** Releases memory obtained from {@link #reserve}. */
    public synchronized void release(long bytes) {
        if (!closed) {
            memory.requests().release(shares.requests(), bytes);
            requestBytes -= bytes;
        }
    }
    /** Releases all reservations. Idempotent. */
    @Override
    public synchronized void close() {
        releaseResponses();
        release(requestBytes);
        closed = true;
    }
}

package dev.balsa.broker.api.memory;

/**
 * The broker-wide memory budgets for client requests, shared by all front ends.
 *
 * @param produce batches whose outcome is not known yet
 * @param responses fetched records, from the read until the response has been written to the network
 * @param requests all other requests, and the fixed overhead of open requests and streams
 */
public record ClientMemory(ByteBudget produce, ByteBudget responses, ByteBudget requests) {
    /** The size of each budget, chosen for a 1 GiB heap and 256 MiB of direct memory. */
    public static final long DEFAULT_BYTES = 64L << 20;

    /** Holds the largest request. */
    private static final long MIN_BYTES = 20L << 20;

    private static final int BUDGETS_PER_HEAP = 12;
    private static final long MIN_REQUEST_LIMIT_BYTES = 16L << 20;

    /** One connection's usage of each budget. */
    public record Shares(ByteBudget.Share produce, ByteBudget.Share responses, ByteBudget.Share requests) {
        public Shares() {
            this(new ByteBudget.Share(), new ByteBudget.Share(), new ByteBudget.Share());
        }
    }

    public static ClientMemory of(long produceBytes, long responseBytes, long requestBytes) {
        return new ClientMemory(
                ByteBudget.forLargeAllocations(produceBytes),
                ByteBudget.forLargeAllocations(responseBytes),
                ByteBudget.forSmallAllocations(requestBytes));
    }

    public static ClientMemory withDefaults() {
        return of(DEFAULT_BYTES, DEFAULT_BYTES, DEFAULT_BYTES);
    }

    /** Returns the default budgets, or smaller ones if the heap is too small for them. */
    public static ClientMemory forHeap(long heapBytes) {
        long bytes = Math.clamp(heapBytes / BUDGETS_PER_HEAP, MIN_BYTES, DEFAULT_BYTES);
        return of(bytes, bytes, bytes);
    }

    /** The heap that one decoded request may take: 16 to 32 MiB. */
    public long maxRequestBytes() {
        return Math.clamp(requests.limitBytes() / 2, MIN_REQUEST_LIMIT_BYTES, DEFAULT_BYTES / 2);
    }
}

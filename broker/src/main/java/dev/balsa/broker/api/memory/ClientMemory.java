package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.BatchLimit;
import java.util.List;

/**
 * The broker-wide memory budgets for client requests, shared by all front ends.
 *
 * @param produce batches whose outcome is not known yet
 * @param responses fetched records, from the read until the response has been written to the network
 * @param requests all other requests, and the fixed overhead of open requests and streams
 * @param maxBatchBytes the largest batch that this broker's memory allows
 */
public record ClientMemory(ByteBudget produce, ByteBudget responses, ByteBudget requests, int maxBatchBytes) {
    /** The size of each budget, chosen for a 1 GiB heap and 256 MiB of direct memory. */
    public static final long DEFAULT_BYTES = 64L << 20;

    /** Holds the largest regular request. */
    private static final long MIN_BYTES = 20L << 20;

    private static final int BUDGETS_PER_HEAP = 12;
    private static final int BUDGETS_PER_LARGE_HEAP = 16;
    private static final int BUDGETS_PER_DIRECT_MEMORY = 4;
    private static final long MIN_REQUEST_LIMIT_BYTES = 16L << 20;

    /** One connection's usage of each budget. */
    public record Shares(ByteBudget.Share produce, ByteBudget.Share responses, ByteBudget.Share requests) {
        public Shares() {
            this(new ByteBudget.Share(), new ByteBudget.Share(), new ByteBudget.Share());
        }
    }

    public static ClientMemory of(long produceBytes, long responseBytes, long requestBytes) {
        return of(produceBytes, responseBytes, requestBytes, BatchLimit.HIGHEST.maxBytes());
    }

    private static ClientMemory of(long produceBytes, long responseBytes, long requestBytes, int maxBatchBytes) {
        return new ClientMemory(
                ByteBudget.forLargeAllocations(produceBytes),
                ByteBudget.forLargeAllocations(responseBytes),
                ByteBudget.forSmallAllocations(requestBytes),
                maxBatchBytes);
    }

    public static ClientMemory withDefaults() {
        return of(DEFAULT_BYTES, DEFAULT_BYTES, DEFAULT_BYTES);
    }

    /**
     * Returns budgets of a twelfth of the heap, up to the default. Beyond 1 GiB, they continue with a sixteenth.
     * Responses are held in direct memory, so their budget grows only to a quarter of that.
     */
    public static ClientMemory forMemory(long heapBytes, long directBytes) {
        long bytes = Math.clamp(heapBytes / BUDGETS_PER_HEAP, MIN_BYTES, DEFAULT_BYTES);
        long requestBytes = Math.max(bytes, heapBytes / BUDGETS_PER_LARGE_HEAP);
        return of(
                requestBytes,
                Math.clamp(directBytes / BUDGETS_PER_DIRECT_MEMORY, bytes, requestBytes),
                requestBytes,
                BatchLimit.bytesFor(heapBytes, directBytes));
    }

    /** The heap that one decoded request may take, apart from large batches: 16 to 32 MiB. */
    public long maxRequestBytes() {
        return Math.clamp(requests.limitBytes() / 2, MIN_REQUEST_LIMIT_BYTES, DEFAULT_BYTES / 2);
    }

    public List<LimitUsage> limits() {
        return List.of(
                produce.usage(Limit.PRODUCE_MEMORY),
                responses.usage(Limit.FETCH_MEMORY),
                requests.usage(Limit.REQUEST_MEMORY));
    }
}

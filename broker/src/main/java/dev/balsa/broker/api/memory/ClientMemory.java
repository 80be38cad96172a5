package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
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
 * @param listings what requests load and build on their way to a response
 * @param maxBatchBytes the largest batch that this broker's memory allows
 * @param maxRequestBytes the heap that one decoded request may take, apart from large batches
 * @param evictor takes back memory of {@code responses} and {@code requests}
 */
public record ClientMemory(
        ByteBudget produce,
        ByteBudget responses,
        ByteBudget requests,
        ListingBudget listings,
        int maxBatchBytes,
        long maxRequestBytes,
        Evictor evictor) {
    /** The size of each budget, chosen for a 1 GiB heap and 256 MiB of direct memory. */
    public static final long DEFAULT_BYTES = 64L << 20;

    private static final int BUDGETS_PER_DIRECT_MEMORY = 4;
    private static final long MIN_REQUEST_LIMIT_BYTES = 16L << 20;

    /** One connection's usage of each budget. */
    public record Shares(ByteBudget.Share produce, ByteBudget.Share responses, ByteBudget.Share requests) {
        public Shares() {
            this(new ByteBudget.Share(), new ByteBudget.Share(), new ByteBudget.Share());
        }
    }

    private ClientMemory(
            ByteBudget produce,
            ByteBudget responses,
            ByteBudget requests,
            ListingBudget listings,
            int maxBatchBytes,
            long maxRequestBytes) {
        this(produce, responses, requests, listings, maxBatchBytes, maxRequestBytes, new Evictor(requests, responses));
    }

    public static ClientMemory of(long produceBytes, long responseBytes, long requestBytes) {
        HeapAccount large = HeapAccount.fixed(Long.MAX_VALUE);
        return new ClientMemory(
                ByteBudget.forLargeAllocations(
                        produceBytes, ByteBudget.MIN_LARGE_BYTES, HeapAccount.fixed(produceBytes), large),
                ByteBudget.forLargeAllocations(
                        responseBytes, ByteBudget.MIN_LARGE_BYTES, HeapAccount.fixed(responseBytes), large),
                ByteBudget.forSmallAllocations(ByteBudget.MIN_LARGE_BYTES, HeapAccount.fixed(requestBytes), large),
                new ListingBudget(HeapAccount.fixed(Math.max(requestBytes, DEFAULT_BYTES))),
                BatchLimit.HIGHEST.maxBytes(),
                Math.clamp(requestBytes / 2, MIN_REQUEST_LIMIT_BYTES, DEFAULT_BYTES / 2));
    }

    public static ClientMemory withDefaults() {
        return of(DEFAULT_BYTES, DEFAULT_BYTES, DEFAULT_BYTES);
    }

    /** Responses are sent from direct memory, so above the default their budget grows only to a quarter of that. */
    public static ClientMemory forMemory(HeapBudget heap, long directBytes) {
        HeapAccount produce = heap.account(HeapUse.PRODUCE);
        HeapAccount fetch = heap.account(HeapUse.FETCH);
        HeapAccount requests = heap.account(HeapUse.REQUESTS);
        HeapAccount large = heap.account(HeapUse.LARGE_MESSAGES);
        long minLargeBytes = heap.fit(ByteBudget.MIN_LARGE_BYTES);
        long fetchBytes = Math.min(fetch.maxBytes(), Math.max(DEFAULT_BYTES, directBytes / BUDGETS_PER_DIRECT_MEMORY));
        return new ClientMemory(
                ByteBudget.forLargeAllocations(produce.maxBytes(), minLargeBytes, produce, large),
                ByteBudget.forLargeAllocations(fetchBytes, minLargeBytes, fetch, large),
                ByteBudget.forSmallAllocations(minLargeBytes, requests, large),
                new ListingBudget(heap.account(HeapUse.LISTINGS)),
                BatchLimit.bytesFor(heap, directBytes),
                Math.clamp(requests.maxBytes() / 2, heap.fit(MIN_REQUEST_LIMIT_BYTES), DEFAULT_BYTES / 2));
    }

    public List<LimitUsage> limits() {
        return List.of(
                produce.usage(Limit.PRODUCE_MEMORY, 0),
                responses.usage(Limit.FETCH_MEMORY, 0),
                requests.usage(Limit.REQUEST_MEMORY, MemoryAccount.Priority.LONG_POLL.eighthsLeftFree),
                listings.usage());
    }
}

package dev.balsa.broker.api;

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
}

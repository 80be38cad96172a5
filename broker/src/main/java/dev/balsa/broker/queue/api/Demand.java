package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.RequestContext;

/**
 * What one call asks of a queue.
 *
 * @param maxBytes limits the uncompressed records, except the first
 * @param isLongPoll whether the client waits if there are no records
 * @param isConcurrent see {@code ReceiveRequest.concurrent}
 */
public record Demand(RequestContext context, int maxRecords, int maxBytes, boolean isLongPoll, boolean isConcurrent) {}

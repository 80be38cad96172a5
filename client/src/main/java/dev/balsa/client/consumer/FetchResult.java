package dev.balsa.client.consumer;

import java.util.List;

/**
 * A parsed fetch response.
 *
 * @param sessionId zero if the broker keeps no session
 */
record FetchResult(List<FetchedBatches> partitions, int sessionId) {}

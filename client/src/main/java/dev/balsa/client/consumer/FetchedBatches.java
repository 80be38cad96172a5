package dev.balsa.client.consumer;

import dev.balsa.proto.v1.FetchedPartition;

/**
 * One partition's part of a fetch response.
 *
 * @param partition its batches may reference a pooled array
 * @param release returns the array to the pool once the batches are consumed; optional, as it is otherwise garbage
 *     collected
 */
record FetchedBatches(FetchedPartition partition, Runnable release) {}

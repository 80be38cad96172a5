package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.limit.HeapAccount;

/**
 * @param heap lowers {@code memoryBytes} while the broker is short of memory
 * @param memoryBytes heap for the keys of one pass; only one pass runs at a time
 * @param maxBytesPerSecond limit on the bytes that passes and transfers read and write
 * @param minFreeBytes the cleaner fails rather than leave less free disk space
 */
public record CleanerSettings(HeapAccount heap, int memoryBytes, long maxBytesPerSecond, long minFreeBytes) {}

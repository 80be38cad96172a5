package dev.balsa.client.admin;

/**
 * The result of a queue reset or dry run for one partition.
 *
 * @param problem the error message; empty on success
 */
public record QueueReset(int partition, long oldStartOffset, long newStartOffset, String problem) {}

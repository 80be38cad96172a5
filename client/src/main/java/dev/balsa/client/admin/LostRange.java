package dev.balsa.client.admin;

/**
 * Records, or other state, whose objects are missing or corrupt.
 *
 * @param topic empty for state that belongs to no topic, such as group offsets
 * @param endOffset exclusive
 * @param cause names the first object
 */
public record LostRange(String topic, int partition, long startOffset, long endOffset, String cause) {}

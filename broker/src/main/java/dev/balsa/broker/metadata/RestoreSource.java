package dev.balsa.broker.metadata;

/**
 * The object that describes a partition in a backup.
 *
 * @param checksum CRC32C of the object
 */
public record RestoreSource(String key, long sizeBytes, int checksum) {}

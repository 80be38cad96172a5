package dev.balsa.broker.metadata;

/**
 * This cluster's latest claim to its objects, by which it tells itself from a copy of its data directories.
 *
 * @param fencedDirectories the size of {@link MetadataImage#fenced} at that time
 */
public record StoreClaim(long sequence, long token, int fencedDirectories) {
    public static final StoreClaim NONE = new StoreClaim(0, 0, 0);
}

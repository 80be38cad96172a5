package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.StoreClaimed;

/**
 * This cluster's latest claim to its objects, by which it tells itself from a copy of its data directories.
 *
 * @param fencedDirectories the size of {@link MetadataImage#fenced} at that time
 */
public record StoreClaim(long sequence, long token, int fencedDirectories) {
    public static final StoreClaim NONE = new StoreClaim(0, 0, 0);

    static StoreClaim of(StoreClaimed message) {
        return new StoreClaim(message.getSequence(), message.getToken(), message.getFencedDirectories());
    }
}

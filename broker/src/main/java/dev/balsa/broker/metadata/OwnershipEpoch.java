package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.OwnershipAdvanced;

/**
 * This cluster's latest epoch as the owner of its objects, by which it tells itself from a copy of its data
 * directories.
 *
 * @param token random, so that the epochs of two copies differ even if their sequence numbers are equal
 * @param fencedDirectories the size of {@link MetadataImage#fenced} at that time
 */
public record OwnershipEpoch(long sequence, long token, int fencedDirectories) {
    public static final OwnershipEpoch NONE = new OwnershipEpoch(0, 0, 0);

    static OwnershipEpoch of(OwnershipAdvanced message) {
        return new OwnershipEpoch(message.getSequence(), message.getToken(), message.getFencedDirectories());
    }
}

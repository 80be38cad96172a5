package dev.balsa.client.consumer;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An offset to commit, with optional metadata.
 *
 * @param offset the next offset to read: the last processed offset plus one
 * @param leaderEpoch leader epoch of the last consumed record, if known
 * @param metadata application data stored with the offset; at most 4,096 bytes of UTF-8
 */
public record OffsetAndMetadata(long offset, Optional<Integer> leaderEpoch, String metadata) {
    /**
     * Stores null metadata as the empty string, and a negative epoch as none.
     *
     * @throws IllegalArgumentException if the offset is negative
     */
    public OffsetAndMetadata(long offset, Optional<Integer> leaderEpoch, @Nullable String metadata) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset " + offset + " is negative");
        }
        this.offset = offset;
        this.leaderEpoch = leaderEpoch.filter(epoch -> epoch >= 0);
        this.metadata = metadata == null ? "" : metadata;
    }

    public OffsetAndMetadata(long offset, @Nullable String metadata) {
        this(offset, Optional.empty(), metadata);
    }

    public OffsetAndMetadata(long offset) {
        this(offset, "");
    }
}

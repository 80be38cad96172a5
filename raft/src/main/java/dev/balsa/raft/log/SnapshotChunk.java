package dev.balsa.raft.log;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A chunk of a snapshot. A group with no state beyond its log sends a single empty chunk.
 *
 * @param position byte position of the chunk in the snapshot
 * @param bytes shared, so it must not be modified
 * @param isLast whether this is the final chunk
 */
public record SnapshotChunk(SnapshotMetadata metadata, long position, byte[] bytes, boolean isLast) {
    public SnapshotChunk {
        if (position < 0) {
            throw new IllegalArgumentException("chunk position must not be negative: " + position);
        }
    }

    /** The complete snapshot of a group with no state beyond its log. */
    public static SnapshotChunk metadataOnly(SnapshotMetadata metadata) {
        return new SnapshotChunk(metadata, 0, new byte[0], true);
    }

    /** The position of the next chunk. */
    public long end() {
        return position + bytes.length;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SnapshotChunk chunk
                && metadata.equals(chunk.metadata)
                && position == chunk.position
                && isLast == chunk.isLast
                && Arrays.equals(bytes, chunk.bytes);
    }

    @Override
    public int hashCode() {
        return Objects.hash(metadata, position, isLast, Arrays.hashCode(bytes));
    }

    @Override
    public String toString() {
        return metadata + ", bytes " + position + " to " + end() + (isLast ? " (end)" : "");
    }
}
